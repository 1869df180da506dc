import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Fleet } from '@idunn/config';
import { MACHINE } from '../../hosts/machine.ts';
import { productionChecks } from '../../monitoring/production-checks.ts';
import { storedAs } from './layout.ts';
import { possibleLoss } from './possible-loss.ts';
import { isCovered, isOffsite, lacksOf } from './settings.ts';

const skip = process.platform !== 'linux' && 'it needs Linux';
const OTHER_DISK = '/dev/shm/backups';

test('a folder on the disk of the data still gets the backups, and nothing calls them safe', { skip }, () => {
  const uploaded = ['shop', 'main.fleet'].flatMap(
    (subject) => storedAs(`f/m/${subject}_2026-01-01T00-00-00.000Z_scheduled.tar.gz.age`, 1) ?? [],
  );
  function judged(bucket: string) {
    const binding = { target: 'shop', node: MACHINE, source: {}, workload: {}, limits: {}, state: { root: tmpdir() } };
    const offsite = { bucket, exclude: [], schedule: { cron: '0 3 * * *', timeZone: 'UTC' } };
    const fleet = { root: '/etc/idunn', bindings: new Map([['shop', { binding }]]), offsite } as unknown as Fleet;
    const { verdict } = productionChecks(fleet, []).find(({ check }) => check === 'off-site backups') ?? {};
    const lacks = lacksOf(fleet).some((lack) => lack.includes('same disk'));
    return [
      isCovered(fleet, 'shop'),
      isOffsite(fleet, 'shop'),
      possibleLoss(fleet, 'shop', uploaded)?.kind,
      verdict,
      lacks,
    ];
  }
  assert.deepEqual(judged(OTHER_DISK), [true, true, 'since', 'good', false]);
  assert.deepEqual(judged(join(tmpdir(), 'backups')), [true, false, 'everything', 'note', true]);
});
