import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { RECORD_KINDS } from '@idunn/authority';
import { BOOTSTRAP_KIND } from '@idunn/drivers';
import { openRecordStore, type RecordKind, type StoredRecord, systemClock } from '@idunn/kernel';
import { OBSERVER_KINDS } from '@idunn/observer';
import { AUTHORIZATION_KIND } from '@idunn/release';
import { SECRET_KINDS } from '@idunn/system';
import { ROOT } from './lib/repository.ts';

// A golden store is the file that a released program left behind, gzipped. Format 1 comes from a fleet of a3f8b42 with
// two targets, after authorized deployments, a restart, an aborted deployment, a freeze and a death under a hold.
const KINDS = { daemon: [...RECORD_KINDS, AUTHORIZATION_KIND, BOOTSTRAP_KIND], observer: OBSERVER_KINDS };

function countsOf(file: string) {
  using database = new DatabaseSync(file);
  const one = (query: string): number => Number(Object.values(database.prepare(query).get() ?? {})[0]);
  return {
    format: one('PRAGMA user_version'),
    records: one('SELECT count(*) FROM record'),
    history: one('SELECT count(*) FROM history'),
  };
}

/** Opens a golden store, which must give every record and the whole history. Answers them, and its format now. */
async function opened(program: string, name: string, kinds: readonly RecordKind[]) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-golden-'));
  const file = join(directory.path, name);
  writeFileSync(file, gunzipSync(readFileSync(join(ROOT, 'packages', program, 'golden', `${name}.gz`))));
  const { format, ...written } = countsOf(file);
  assert.ok(written.records > 0);
  const store = await openRecordStore({ file, kinds, clock: systemClock() });
  const records: StoredRecord[] = [];
  try {
    for (const { space, kind } of kinds) records.push(...(await store.list(space, kind)));
    assert.deepEqual({ records: records.length, history: await store.verifyHistory() }, written);
  } finally {
    await store.close();
  }
  return { records, format, newest: countsOf(file).format };
}

for (const [program, kinds] of Object.entries(KINDS)) {
  test(`${program}: a golden store of each format opens, with every record and the whole history`, async () => {
    // An opened store has the newest format, so a new format fails here until it has its golden store.
    for (let format = 1, newest = 1; format <= newest; format++) {
      const found = await opened(program, `store-format-${format}.sqlite`, kinds);
      assert.equal(found.format, format);
      newest = found.newest;
    }
  });
}

// Of format 1 too. A tenant deployed twice with preconditions, paused the rollout, and revoked the older build.
test('daemon: the golden store with releases, a rollout and preconditions opens', async () => {
  const { records } = await opened('daemon', 'store-rollouts.sqlite', [...KINDS.daemon, ...SECRET_KINDS]);
  const has = (kind: string, field: string, value?: string): boolean =>
    records.some(
      (one) => one.key.kind === kind && field in one.value && (value ?? one.value[field]) === one.value[field],
    );
  assert.ok(has('release', 'state', 'admitted') && has('release', 'state', 'revoked'));
  assert.ok(has('rollout', 'decisions'));
  assert.ok(has('operation', 'expect') && has('operation', 'result') && has('operation', 'tenant', 'acme'));
});
