// What the sender and the receiver do after a power cut, a kill, or the loss of their files.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { contentStamp } from '../written.ts';
import { catalogIn, listFileName } from './orders.ts';
import { ChangesPair } from './testing/pair.ts';

const MIB = 1_024 ** 2;
const NOBODY = 65_534;
/** A time in seconds, with the microseconds that the mirror gives a new file. */
const FIXED_TIME = 1_700_000_000.000_01;

/** Writes as a program does through mapped memory, which need not move the file's time. */
function writeInPlace(file: string, position: number, bytes: Buffer): void {
  const descriptor = fs.openSync(file, fs.constants.O_RDWR | fs.constants.O_CREAT);
  fs.writeSync(descriptor, bytes, 0, bytes.length, position);
  fs.closeSync(descriptor);
  fs.utimesSync(file, FIXED_TIME, FIXED_TIME);
}

async function stored(t: TestContext, tableBytes = 2 * MIB) {
  const pair = new ChangesPair();
  t.after(pair.remove);
  fs.mkdirSync(pair.live);
  const [table, copy] = [join(pair.live, 'table'), join(pair.snapshot, 'table')];
  writeInPlace(table, 0, randomBytes(tableBytes));
  await pair.round();
  const assertArrives = async () => {
    const { tree } = await pair.receive('follower');
    assert.ok(fs.readFileSync(join(tree, 'table')).equals(fs.readFileSync(table)), 'the copy has other bytes');
  };
  return { pair, table, copy, assertArrives };
}

test('a sender that has lost its catalog keeps what each step has sent', async (t) => {
  const { pair, assertArrives } = await stored(t, 17 * MIB);
  fs.rmSync(catalogIn(pair.work));
  const steps = [1, 2].map(() => pair.step({ limitBytes: MIB }));
  assert.equal(steps.at(-1)?.position, 2);
  await assertArrives();
});

test('a write that a power cut took from the data and the snapshot leaves the copy too', async (t) => {
  const { pair, table, copy, assertArrives } = await stored(t);
  const before = fs.readFileSync(table).subarray(0, 100);
  writeInPlace(table, 0, randomBytes(100));
  fs.utimesSync(table, FIXED_TIME + 1, FIXED_TIME + 1);
  await pair.round();
  // The disk has the new times, but not the new bytes.
  for (const file of [table, copy]) {
    writeInPlace(file, 0, before);
    fs.utimesSync(file, FIXED_TIME + 1, FIXED_TIME + 1);
  }
  pair.dropIndex();
  writeInPlace(table, MIB, randomBytes(100));
  await pair.round();
  await assertArrives();
});

test('a write that the mirror copied just before it was killed is sent', async (t) => {
  const { pair, table, copy, assertArrives } = await stored(t);
  writeInPlace(table, 0, randomBytes(100));
  fs.writeFileSync(copy, fs.readFileSync(table));
  pair.dropIndex();
  await pair.round();
  await assertArrives();
});

test('a write that keeps the time is sent, also from a snapshot that is never linked', async (t) => {
  const { pair, table, assertArrives } = await stored(t);
  writeInPlace(table, 0, randomBytes(100));
  await pair.mirror(false);
  pair.step();
  await assertArrives();
});

test('a new file with the inode number, size and time of the one before has another stamp', async (t) => {
  const status = fs.lstatSync((await stored(t, 100)).copy);
  const stamp = contentStamp(status);
  status.birthtimeMs += 1;
  assert.notEqual(contentStamp(status), stamp);
});

test('a file that is cut short between two steps, and grows again, arrives whole', async (t) => {
  const { pair, table, assertArrives } = await stored(t, 9_000);
  await assertArrives();
  const bytes = fs.readFileSync(table);
  fs.writeFileSync(join(pair.live, 'earlier'), randomBytes(9_000));
  fs.truncateSync(table, 5_000);
  await pair.mirror();
  assert.ok(!pair.step({ limitBytes: 1 }).isWhole);
  fs.writeFileSync(table, bytes);
  await pair.round();
  await assertArrives();
});

test('a step does not read again what an earlier step has found unchanged', async (t) => {
  const { pair, table } = await stored(t, 48 * MIB + 1);
  for (const position of [32 * MIB, 48 * MIB]) writeInPlace(table, position, randomBytes(1));
  await pair.mirror();
  assert.ok(!pair.step({ limitBytes: 1 }).isWhole);
  const readBytes = () => Number(/^rchar: (\d+)/.exec(fs.readFileSync('/proc/self/io', 'utf8'))?.[1]);
  const before = readBytes();
  assert.ok(pair.step({ limitBytes: 1 }).isWhole);
  assert.ok(readBytes() - before < 8 * MIB);
});

test('a follower does not apply a list to another list of the same number', async (t) => {
  const { pair, table, assertArrives } = await stored(t);
  await assertArrives();
  // The store has lost its lists, so the series begins again.
  pair.stored = null;
  for (const position of [0, MIB]) {
    writeInPlace(table, position, randomBytes(100));
    await pair.round();
  }
  await assert.rejects(pair.apply('follower', { [listFileName(2)]: pair.list(2) }), /does not follow/);
  await assertArrives();
});

test('a receiver that is not root goes on after a kill that has left a file read-only', async (t) => {
  const { pair, table } = await stored(t);
  fs.chmodSync(table, 0o444);
  await pair.round();
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) {
    fs.chownSync(pair.home, NOBODY, NOBODY);
    process.seteuid?.(NOBODY);
  }
  try {
    const received = join((await pair.receive('follower', 2, {}, 0)).tree, 'table');
    // The killed call had applied the modes, but its catalog had not recorded the blocks.
    fs.chmodSync(received, 0o444);
    await pair.receive('follower');
    assert.deepEqual(fs.readFileSync(received), fs.readFileSync(table));
  } finally {
    if (isRoot) process.seteuid?.(0);
  }
});
