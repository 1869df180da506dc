import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemTimers } from '@idunn/kernel';
import { movedRanges } from '../extents.ts';
import { describeTree, plantOddTree } from '../testing/trees.ts';
import { contentStamp, WrittenRanges } from '../written.ts';
import { newKey, packsOfList, readHeader } from './format.ts';
import { applyChanges, cutChanges, inboxIn, listFileName, packFileName, treeIn } from './index.ts';
import { ChangesPair } from './testing/pair.ts';

const MIB = 1_024 ** 2;

function bench(t: TestContext, tableBytes = 4 * MIB) {
  const pair = new ChangesPair();
  t.after(pair.remove);
  fs.mkdirSync(pair.live);
  const table = join(pair.live, 'table');
  fs.writeFileSync(table, randomBytes(tableBytes));
  const write = (position: number, bytes = randomBytes(100)) => {
    const descriptor = fs.openSync(table, 'r+');
    fs.writeSync(descriptor, bytes, 0, bytes.length, position);
    fs.closeSync(descriptor);
  };
  const assertArrives = async (name: string) =>
    assert.deepEqual(describeTree((await pair.receive(name)).tree), describeTree(pair.live));
  return { pair, table, write, assertArrives };
}

test('a tree arrives with its owners, modes, times, holes, links, attributes and odd names', async (t) => {
  const pair = new ChangesPair();
  t.after(pair.remove);
  plantOddTree(pair.live);
  const context = { timers: systemTimers, signal: t.signal };
  const [work, keys, tree] = [join(pair.home, 'receiver'), pair.keys, { path: pair.live, takenMs: 1 }];
  const { files, isWhole } = await cutChanges({ work: pair.work, keys, tree, series: 1, stored: null }, context);
  assert.ok(isWhole);
  fs.mkdirSync(inboxIn(work), { recursive: true });
  for (const { path, fileName } of files) fs.renameSync(path, join(inboxIn(work), fileName));
  assert.deepEqual((await applyChanges({ work, keys }, context)).missing, []);
  assert.deepEqual(describeTree(treeIn(work)), describeTree(pair.live));
});

test('a round sends only the changed blocks, and nothing for a quiet tree or a renamed file', async (t) => {
  const { pair, table, write, assertArrives } = bench(t);
  assert.ok((await pair.round()) > 4 * MIB);
  assert.equal(await pair.round(), 0);
  for (const position of [0, MIB, 3 * MIB]) write(position);
  assert.ok((await pair.round()) < 3 * 4_096 + 1_024);
  await assertArrives('follower');
  fs.renameSync(table, `${table}.old`);
  assert.ok((await pair.round()) < 1_024);
  await assertArrives('follower');
});

test('the mirror notes the ranges that it writes, and a gap in its notes shows', async (t) => {
  const { pair, write } = bench(t, 16 * MIB);
  await pair.mirror();
  const stamp = () => contentStamp(fs.lstatSync(join(pair.snapshot, 'table')));
  const first = stamp();
  write(5 * MIB);
  const ranges = new WrittenRanges(await pair.mirror()).between('/table', first, stamp()) ?? assert.fail('no notes');
  assert.ok(ranges.some(([start, end]) => start <= 5 * MIB && end > 5 * MIB));
  assert.ok(ranges.reduce((sum, [start, end]) => sum + end - start, 0) <= 4 * MIB);
  write(9 * MIB);
  assert.equal(new WrittenRanges(await pair.mirror()).between('/table', first, stamp()), null);
});

test('a range has moved unless it lies at the same plain address as before', () => {
  const before = [
    { start: 0, end: 8, shift: 100n },
    { start: 12, end: 16, shift: null },
  ];
  const after = [
    { start: 0, end: 2, shift: 100n },
    { start: 2, end: 4, shift: 300n },
    { start: 4, end: 6, shift: 100n },
    { start: 12, end: 16, shift: null },
  ];
  assert.equal(JSON.stringify(movedRanges(before, after)), '[[2,4],[6,8],[12,16]]');
});

test('the store holds no name and no byte in the clear, and a damaged file is refused', async (t) => {
  const { pair, table } = bench(t);
  const secret = randomBytes(64);
  fs.writeFileSync(table, secret);
  await pair.round();
  for (const bytes of pair.store.values()) assert.ok(!bytes.includes(secret) && !bytes.includes('table'));
  const list = { [listFileName(1)]: pair.list(1) };
  await assert.rejects(pair.apply('stranger', list, { keys: [newKey()] }), /a key that this machine does not have/);
  await assert.rejects(pair.apply('short', { [listFileName(1)]: pair.list(1).subarray(0, -3) }), /list 1 is damaged/);
  const [pack = ''] = (await pair.apply('follower', list)).missing;
  await assert.rejects(pair.apply('follower', { [packFileName(pack)]: randomBytes(200) }), /pack .* is damaged/);
  assert.deepEqual(fs.readFileSync(join((await pair.receive('follower')).tree, 'table')), secret);
});

test('a large file goes in steps, and only the last has a list', async (t) => {
  const { pair, assertArrives } = bench(t, 33 * MIB);
  await pair.mirror();
  const steps = [1, 2, 3].map(() => pair.step({ limitBytes: MIB }));
  assert.deepEqual(
    steps.map(({ position }) => position),
    [null, null, 1],
  );
  assert.ok(pair.sentBytes < 34 * MIB);
  await assertArrives('follower');
});

test('files that did not arrive are returned again, before anything new is cut', async (t) => {
  const { pair, write, assertArrives } = bench(t);
  await pair.round();
  write(0);
  await pair.mirror();
  const unsent = pair.cut().files;
  write(MIB);
  await pair.mirror();
  assert.deepEqual(pair.cut().files, unsent);
  await pair.round();
  assert.equal(pair.stored, 3);
  await assertArrives('follower');
});

test('a receiver sends on from the list that it has, without a block', async (t) => {
  const { pair, assertArrives } = bench(t);
  await pair.round();
  await assertArrives('third');
  const { tree } = await pair.receive('second');
  fs.rmSync(pair.live, { recursive: true });
  fs.renameSync(tree, pair.live);
  Object.assign(pair, { work: join(pair.home, 'second'), series: 2, stored: null, sentBytes: 0 });
  assert.equal(pair.step({ tree: null, source: { series: 1, position: 1 } }).position, 1);
  await pair.round();
  assert.ok(pair.sentBytes < 1_024);
  assert.equal((await pair.receive('third')).packs, 0);
  await assertArrives('fresh');
});

test('a new series sends again the blocks that were cut after its source', async (t) => {
  const { pair, write, assertArrives } = bench(t);
  await pair.round();
  write(0);
  await pair.mirror();
  pair.cut();
  Object.assign(pair, { series: 2, stored: null });
  const source = { series: 1, position: 1 };
  assert.equal(pair.step({ tree: null, source }).position, null);
  assert.ok((await pair.round({ source })) < 8_192);
  await assertArrives('fresh');
});

test('a lost catalog, a lost pack and a new key each lead to a full list that restores', async (t) => {
  const { pair, assertArrives } = bench(t);
  await pair.round();
  fs.rmSync(join(pair.work, 'catalog.db'));
  await pair.round();
  await assertArrives('first');

  for (const pack of packsOfList(pair.list(2), pair.keys)) pair.store.delete(pack);
  await pair.round({ present: [...pair.store.keys()] });
  await assertArrives('second');

  pair.keys = [newKey()];
  assert.ok((await pair.round({ isBackground: true })) < 1_024);
  await assertArrives('third');
});

test('many small rounds lead to a full list, and their packs are then merged', async (t) => {
  const { pair, write, assertArrives } = bench(t, 2 * MIB);
  for (let round = 0; round < 243; round++) {
    write(round * 4_096);
    await pair.round({ isBackground: true });
  }
  assert.equal(readHeader(pair.list(243), pair.keys).base, 242);
  assert.ok((await pair.receive('fresh')).packs <= 3);
  await assertArrives('fresh');
});

test('a comparison names the first difference from the stored blocks', async (t) => {
  const { pair, table, write } = bench(t);
  await pair.round();
  const difference = async () => (await pair.receive('check', 1, { comparesWith: pair.live })).difference;
  assert.equal(await difference(), null);
  write(3 * MIB);
  assert.equal(await difference(), 'table has other bytes');
  fs.rmSync(table);
  assert.equal(await difference(), 'only the copy has table');
});
