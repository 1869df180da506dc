import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fleet } from '@idunn/config';
import { MACHINE } from '../hosts/machine.ts';
import { productionChecks } from './production-checks.ts';

function notesOf(bindings: Record<string, object>, more: object = {}, codes: readonly string[] = []): string[] {
  const bound = Object.entries(bindings).map(
    ([target, own]) =>
      [target, { binding: { target, node: MACHINE, source: {}, workload: {}, limits: {}, ...own } }] as const,
  );
  const fleet = { root: '/etc/idunn', bindings: new Map(bound), ...more } as unknown as Fleet;
  const checks = productionChecks(
    fleet,
    codes.map((code) => ({ code, subject: 'shop', detail: code, remedy: 'Mend it.' })),
  );
  assert.ok(checks.every(({ verdict }) => verdict !== 'bad'));
  return checks.flatMap(({ check, verdict, detail }) =>
    verdict === 'good' ? [] : `${check}: ${detail.split(':')[0]}`,
  );
}

const limited = { limits: { memory_bytes: 1 } };
const offsite = (...exclude: string[]) => ({ offsite: { exclude, schedule: { cron: '0 3 * * *', timeZone: 'UTC' } } });

test('each lack is a note that names its services', () => {
  assert.deepEqual(notesOf({ shop: { state: {} }, wiki: { ...limited, state: { backup_schedule: '0 3 * * *' } } }), [
    'backups: none is scheduled for shop',
    'off-site backups: none',
    'memory limits: none for shop',
  ]);
});

test('a bucket schedules the backups that it covers, and counts only while they work', () => {
  const fleet = { shop: { ...limited, state: {} } };
  assert.deepEqual(notesOf(fleet, offsite()), []);
  assert.deepEqual(notesOf(fleet, offsite('shop')), [
    'backups: none is scheduled for shop',
    'off-site backups: none of shop',
  ]);
  assert.deepEqual(notesOf(fleet, offsite(), ['backup-overdue', 'offsite-failed']), [
    'backups: backup-overdue',
    'off-site backups: offsite-failed',
  ]);
});

test('a service that fails its visitors is a note', () => {
  assert.deepEqual(notesOf({ shop: limited }, offsite(), ['many-errors', 'disk-low']), ['services: shop']);
});
