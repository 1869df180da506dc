import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { goldenDirectory } from '@idunn/drivers/testing';
import { openRecordStore, ownUser, type RecordKind, systemClock, systemTimers } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import { createSecretStore, openKeyring } from '@idunn/system';
import { ALL_KINDS, RECORDS } from '../core/context.ts';
import type { MaintenanceContext } from '../data/records-tool/context.ts';
import { unpackFleet } from '../data/records-tool/unpack.ts';
import { admittedDossier } from '../deploy/verify/dossier.ts';
import { goldenFile } from './golden.ts';

/** The objects of a golden bucket, by key. */
export function goldenObjects(release: string, name: string): ReadonlyMap<string, Buffer> {
  const text = gunzipSync(readFileSync(goldenFile(release, name))).toString();
  const objects: { key: string; base64: string }[] = JSON.parse(text);
  return new Map(objects.map(({ key, base64 }) => [key, Buffer.from(base64, 'base64')]));
}

export const contextIn = (directory: string): MaintenanceContext => ({
  directory,
  account: { root: false, home: directory, environment: {} },
  user: ownUser(),
  clock: systemClock(),
  timers: systemTimers,
});

/** Opens the records, secrets and keys in a fleet's backup. */
export async function openGoldenFleet(t: TestContext, backup: string) {
  const ends = new AsyncDisposableStack();
  t.after(() => ends.disposeAsync());
  const context = contextIn(goldenDirectory(t));
  const { clock, directory } = context;
  const { fleet: id } = given(await unpackFleet(context, backup, join(directory, 'fleet')));
  const state = join(directory, 'fleet/idunn');
  const store = await openRecordStore({ file: join(state, RECORDS), kinds: ALL_KINDS, clock });
  ends.defer(() => store.close());
  return {
    id,
    store,
    secretStore: createSecretStore({ records: store, keyFile: join(state, 'secrets.key'), clock }),
    key: given(await openKeyring(state, clock).authority()),
    async admitted(target: string) {
      const { plan, body } = (await admittedDossier(store, target)) ?? assert.fail(`${target} is not admitted`);
      return { plan, replica: body ?? assert.fail() };
    },
  };
}

/** Opens a golden store. Each record must come out as it was written, and the history must be whole. */
export async function openGoldenStore(t: TestContext, release: string, name: string, kinds: readonly RecordKind[]) {
  const ends = new AsyncDisposableStack();
  t.after(() => ends.disposeAsync());
  const file = join(goldenDirectory(t), name);
  writeFileSync(file, gunzipSync(readFileSync(goldenFile(release, `${name}.gz`))));
  const database = new DatabaseSync(file);
  const rows = database.prepare('SELECT space, kind, id, value FROM record').all();
  const entries = database.prepare('SELECT 1 FROM history').all().length;
  database.close();
  const store = ends.adopt(await openRecordStore({ file, kinds, clock: systemClock() }), (opened) => opened.close());
  for (const { value, ...key } of rows) {
    const record = await store.get(key as unknown as Parameters<typeof store.get>[0]);
    assert.deepEqual(record?.value, JSON.parse(String(value)));
  }
  assert.equal(await store.verifyHistory(), entries);
  return { store, kinds: [...new Set(rows.map(({ kind }) => String(kind)))].toSorted() };
}
