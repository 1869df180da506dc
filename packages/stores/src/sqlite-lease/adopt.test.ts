import assert from 'node:assert/strict';
import { renameSync, rmSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { Yard } from './testing/yard.ts';

const claim = {
  schema: 'idunn.owner-claim/v1',
  fleet: 'home',
  target: 'game',
  stateId: 'game',
  highestEpoch: 7,
} as const;

test('a database that was replaced under a warm connection is adopted with its data and schema', async (t) => {
  const [here, there] = [new Yard(t), new Yard(t)];
  await here.lease.prepare(here.state());
  const theirs = { ...there.state(), stateId: 'theirs', schema: 'v0' };
  await there.lease.prepare(theirs);
  await there.lease.release(theirs);
  {
    using copy = new DatabaseSync(there.path('app.db'));
    copy.exec('CREATE TABLE posts (id); INSERT INTO posts VALUES (42); PRAGMA journal_mode = DELETE');
  }
  for (const side of ['-wal', '-shm']) rmSync(here.path(`app.db${side}`));
  renameSync(there.path('app.db'), here.path('app.db'));
  const row = { stateId: 'game', epoch: 2_000_000, activation: null, release: null, stateSchema: 'v0', nonce: null };
  assert.deepEqual(await here.lease.adopt(here.state(), 2_000_000), { ok: true, value: { db: row } });
  assert.deepEqual(await here.lease.prepare(here.state()), { ok: true, value: { db: row } });
  await here.lease.release(here.state());
  using database = new DatabaseSync(here.path('app.db'));
  assert.equal(database.prepare('SELECT id FROM posts').get()?.['id'], 42);
});

test('a lease file that did not travel is made anew, although the claim knew one', async (t) => {
  const yard = new Yard(t);
  const state = { ...yard.state(), lease: 'file', schema: 'v2' } as const;
  await yard.lease.prepare(state);
  await yard.lease.writeClaim(state, claim, null);
  await yard.lease.release(state);
  rmSync(yard.path('.idunn-lease'));
  const adopted = await yard.lease.adopt(state, 5);
  assert.deepEqual(adopted.ok && [adopted.value['lease']?.epoch, adopted.value['lease']?.stateSchema], [7, 'v2']);
});
