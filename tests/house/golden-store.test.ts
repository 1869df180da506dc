import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { RECORD_KINDS } from '@idunn/authority';
import { BOOTSTRAP_KIND } from '@idunn/drivers';
import { openRecordStore, systemClock } from '@idunn/kernel';
import { OBSERVER_KINDS } from '@idunn/observer';
import { AUTHORIZATION_KIND } from '@idunn/release';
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

for (const [program, kinds] of Object.entries(KINDS)) {
  test(`${program}: a golden store of each format opens, with every record and the whole history`, async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-golden-'));
    // An opened store has the newest format, so a new format fails here until it has its golden store.
    for (let format = 1, newest = 1; format <= newest; format++) {
      const name = `store-format-${format}.sqlite`;
      const file = join(directory.path, name);
      writeFileSync(file, gunzipSync(readFileSync(join(ROOT, 'packages', program, 'golden', `${name}.gz`))));
      const written = countsOf(file);
      assert.ok(written.records > 0);
      const store = await openRecordStore({ file, kinds, clock: systemClock() });
      try {
        const records = await Promise.all(kinds.map(({ space, kind }) => store.list(space, kind)));
        assert.deepEqual({ format, records: records.flat().length, history: await store.verifyHistory() }, written);
      } finally {
        await store.close();
      }
      newest = countsOf(file).format;
    }
  });
}
