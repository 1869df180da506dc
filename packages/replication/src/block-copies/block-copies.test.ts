import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { refusal, refused, systemTimers } from '@idunn/kernel';
import { given, until } from '@idunn/kernel/testing';
import type { BlobBucket, Claim } from '@idunn/region';
import { treeIn } from '@idunn/stores/changes';
import { type CopyingMachine, type MachineOptions, markOf, RELEASE } from '../copies/testing/machine.ts';
import { finish, needs, region, take } from '../copies/testing/region.ts';
import { cleanUp } from '../file-copies/clean-up.ts';
import { BucketSeries } from './bucket-series.ts';
import { fetchBlocksAt } from './moment.ts';
import { hastenedRestMs, intervalMs, retryMs } from './pace.ts';
import { BlockReceiver } from './receiver.ts';
import { regionKeys } from './testing/snapshots.ts';

const DAY_MS = 86_400_000;
const stores = [{ id: 'data', kind: 'files', path: 'data' }] as const;
const tableOf = ({ root }: CopyingMachine): string => join(root, 'data/table');
const flush = async ({ copies }: CopyingMachine) => given(await copies.flush('shop', 60_000));

async function serving(t: TestContext, options: MachineOptions = {}, wrap?: (bucket: BlobBucket) => BlobBucket) {
  const stage = await region(t, { stores, isExact: true, ...options }, wrap);
  const { a, bucket, work } = stage;
  mkdirSync(join(a.root, 'data'));
  writeFileSync(tableOf(a), randomBytes(2_000_000));
  given(await a.copies.writeMark('shop', markOf(1)));
  given(await a.copies.send('shop', 1, null));
  await flush(a);
  const objects = async (prefix = '') => given(await bucket.list(prefix));
  let moments = 0;
  return {
    ...stage,
    objects,
    bytes: async () => (await objects()).reduce((sum, { bytes }) => sum + bytes, 0),
    at: (atMs: number) => {
      const moment = { service: 'shop', id: 'data', atMs, work: join(work, `moment-${++moments}`) };
      return fetchBlocksAt({ bucket, regionKeys, timers: systemTimers }, moment, t.signal);
    },
  };
}

test('rounds take at most a twentieth of a core, and one costly round does not slow the next', () => {
  assert.deepEqual(
    [[], [9_000], [9_000, 500], [9_000, 6_000]].map((costs) =>
      intervalMs(costs.map((cpuMs) => ({ cpuMs, frozenMs: 0 }))),
    ),
    [60_000, 60_000, 60_000, 120_000],
  );
  assert.deepEqual([hastenedRestMs(300, 0), hastenedRestMs(300, 600_000)], [2_000, 60_000]);
});

test('rounds freeze the service for at most a twentieth of the time, also those that fail', () => {
  const onSlowDisk = { cpuMs: 1_000, frozenMs: 20_000 };
  assert.equal(intervalMs([onSlowDisk, onSlowDisk]), 400_000);
  assert.deepEqual(
    [retryMs(1, 20_000), retryMs(2, 20_000), retryMs(2, 0), retryMs(9, 0)],
    [1_000, 400_000, 2_000, 30_000],
  );
});

test('quiet rounds upload nothing, and still make the copy current', needs, async (t) => {
  const { a, objects } = await serving(t, { roundEveryMs: 1 });
  const [before, nowMs, { taken }] = [await objects(), Date.now(), a.snapshots];
  await until('three rounds have run', () => a.snapshots.taken > taken + 3);
  assert.deepEqual(await objects(), before);
  assert.ok((a.copies.sending('shop')?.untilMs ?? 0) >= nowMs);
  assert.equal(a.copies.sending('shop')?.round?.frozenMs, 7);
});

test('a move uploads only the change, and the old home deletes its data once that is proven', needs, async (t) => {
  const { a, b, bytes } = await serving(t);
  const before = await bytes();
  appendFileSync(tableOf(a), 'one more row');
  const [table, released] = [readFileSync(tableOf(a)), await finish(a)];
  given(await b.copies.install('shop', take(released, 'end')));
  given(await b.copies.send('shop', 2, released));
  await flush(b);
  assert.deepEqual(readFileSync(tableOf(b)), table);
  assert.ok((await bytes()) - before < 8_192);
  given(await a.copies.setAside('shop', released));
  await until('the old data is gone', () => readdirSync(join(a.options.directory, 'aside')).length === 0);
  assert.deepEqual(a.alarms, []);
});

test('no snapshot is taken while the bucket is away, or while the claim is pinned', needs, async (t) => {
  const world = { isAway: false, refusals: 0, isPinned: false, questions: 0 };
  const isPinned = () => ++world.questions > 0 && world.isPinned;
  const { a } = await serving(t, { roundEveryMs: 1, isPinned }, (bucket) => ({
    ...bucket,
    async upload(...request) {
      if (!world.isAway) return bucket.upload(...request);
      world.refusals += 1;
      return refused(refusal('bucket-unreachable', 'It is away.'));
    },
  }));
  world.isAway = true;
  appendFileSync(tableOf(a), 'a row');
  await until('an upload has failed', () => world.refusals > 0);
  const whenAway = a.snapshots.taken;
  await until('it has failed again', () => world.refusals > 1);
  assert.match(a.copies.sending('shop')?.problem ?? '', /It is away/);

  Object.assign(world, { isAway: false, isPinned: true, questions: 0 });
  await until('the copier has looked again', () => world.questions > 2);
  assert.deepEqual([a.snapshots.taken, a.copies.sending('shop')?.problem], [whenAway, null]);
});

test('data that is gone is not stored as empty', needs, async (t) => {
  const { a } = await serving(t);
  rmSync(join(a.root, 'data'), { recursive: true });
  const flushed = await a.copies.flush('shop', 60_000);
  assert.match(flushed.ok ? '' : flushed.refusal.reason, /its directory is gone/);
});

test('a moment gets the last round before it, with the release that wrote it', needs, async (t) => {
  const { a, at } = await serving(t);
  const [table, thenMs] = [readFileSync(tableOf(a)), Date.now()];
  await until('the clock has moved', () => Date.now() > thenMs);
  writeFileSync(tableOf(a), 'a mistake');
  await flush(a);
  const fetched = given(await at(thenMs));
  assert.deepEqual([readFileSync(join(fetched.path, 'table')), fetched.release], [table, RELEASE]);
  const tooEarly = await at(thenMs - DAY_MS);
  assert.equal(!tooEarly.ok && tooEarly.refusal.code, 'copy-missing');
});

test('a home whose newest list is unreadable writes a full one, and a restore passes the old', needs, async (t) => {
  const { a, at, bucket, objects, work } = await serving(t);
  appendFileSync(tableOf(a), 'a row');
  await flush(a);
  const file = join(work, 'damaged');
  writeFileSync(file, randomBytes(3_000));
  for (const { key } of await objects('data/shop/1/blocks/')) given(await bucket.upload(key, { file }));
  await a.restart();
  given(await a.copies.send('shop', 1, null));
  await until('a list is stored', () => a.copies.sending('shop')?.positions['data'] === 3);
  assert.ok(readFileSync(join(given(await at(Date.now())).path, 'table')).equals(readFileSync(tableOf(a))));
  const tooEarly = await at(0);
  assert.match(tooEarly.ok ? '' : tooEarly.refusal.reason, /a list is damaged/);
});

test('a receiver sees that a list has taken the number of a lost one', needs, async (t) => {
  const { a, bucket, objects, work } = await serving(t);
  const remote = new BucketSeries({ bucket, regionKeys }, { service: 'shop', id: 'data' }, 1);
  const receiver = new BlockReceiver(systemTimers, { work: join(work, 'receiver') });
  await receiver.reach(remote, 1, t.signal);
  await a.restart();
  given(await bucket.remove((await objects('data/')).map(({ key }) => key)));
  writeFileSync(tableOf(a), 'other rows');
  given(await a.copies.send('shop', 1, null));
  assert.deepEqual((await flush(a)).positions, { data: 1 });
  await receiver.reach(remote, 1, t.signal);
  assert.ok(readFileSync(join(treeIn(join(work, 'receiver')), 'table')).equals(readFileSync(tableOf(a))));
});

test('a home uploads again what the bucket has lost, and a clean-up deletes only what is old', needs, async (t) => {
  const { a, at, bucket, objects } = await serving(t);
  const keys = async (prefix: string) => (await objects(prefix)).map(({ key }) => key);
  const isRestorable = async () =>
    assert.deepEqual(readFileSync(join(given(await at(Date.now())).path, 'table')), readFileSync(tableOf(a)));
  writeFileSync(tableOf(a), randomBytes(9_000));
  await flush(a);
  given(await bucket.remove(await keys('blobs/shop/1/data/2/')));
  await a.restart();
  given(await a.copies.send('shop', 1, null));
  await a.copied();
  await isRestorable();
  appendFileSync(tableOf(a), 'a row');
  await flush(a);

  const [claim, before] = [{ service: 'shop', stamp: 1, source: null } as Claim, await keys('')];
  const cleanAfter = (days: number, keys = regionKeys) =>
    cleanUp(bucket, claim, { nowMs: Date.now() + days * DAY_MS, keepMs: 7 * DAY_MS }, t.signal, keys);
  await cleanAfter(3);
  await assert.rejects(cleanAfter(9, async () => []));
  assert.deepEqual(await keys(''), before);
  await cleanAfter(9);
  assert.deepEqual([(await keys('data/')).length, await keys('blobs/shop/1/data/1/')], [2, []]);
  await isRestorable();
});
