import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Fleet, parseBinding } from '@idunn/config';
import { backupSettings } from '../../data/backups/settings.ts';
import { isCovered } from '../../data/offsite/settings.ts';
import { fleetAfter, scheduleToKeep } from './bindings.ts';
import type { MoveMember } from './record.ts';

const BINDING = `schema = "idunn.binding/v1"
target = "shop"
[source]
push = true
minimum_revision = "${'a'.repeat(40)}"
[state]
root = "/srv/shop"
`;
const HOURLY = { cron: '7 * * * *', timeZone: 'Europe/Oslo' };

async function backupsAfterMove(t: TestContext, text: string, exclude: string[] = []): Promise<unknown[]> {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-move-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const bindingFile = join(directory, 'shop.toml');
  writeFileSync(bindingFile, text);
  const bound = parseBinding(text, bindingFile);
  assert.ok(bound.ok);
  const fleet = {
    bindings: new Map([['shop', bound.value]]),
    offsite: { schedule: HOURLY, exclude },
  } as unknown as Fleet;
  const after = await fleetAfter(fleet, [{ bindingFile, ...scheduleToKeep(fleet, 'shop') } as MoveMember], 'web2');
  assert.ok(after.ok);
  const { schedule, keep } = backupSettings('shop', after.value.bindings.get('shop')?.binding);
  return [isCovered(after.value, 'shop'), schedule, keep];
}

test('a service that only [offsite] backs up keeps its backups on an agent', async (t) => {
  assert.deepEqual(await backupsAfterMove(t, BINDING), [true, HOURLY, 7]);
});

test('a move keeps a binding’s own schedule, and gives an excluded service the default', async (t) => {
  const own = await backupsAfterMove(t, `${BINDING}backup_schedule = "0 1 * * *"\n`);
  assert.deepEqual(own, [true, { cron: '0 1 * * *', timeZone: 'UTC' }, 7]);
  assert.deepEqual(await backupsAfterMove(t, BINDING, ['shop']), [false, { cron: '0 3 * * *', timeZone: 'UTC' }, 7]);
});
