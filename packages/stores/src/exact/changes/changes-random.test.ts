import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { describeTree } from '../testing/trees.ts';
import { ChangesPair } from './testing/pair.ts';

const SEED = Number(process.env['IDUNN_TEST_SEED'] ?? 99);
const RUNS = Number(process.env['IDUNN_TEST_RUNS'] ?? 12);

const path = fc.constantFrom('a', 'b', 'a/a', 'a/b', 'b/ü ö', 'a/b/c');
const offset = fc.constantFrom(0, 1, 4_095, 4_096, 9_000, 1_100_000, 16_777_000, 16_777_216);
const edit = fc.record({
  kind: fc.constantFrom('write', 'write', 'write', 'zero', 'resize', 'remove', 'rename', 'link', 'symlink', 'mode'),
  at: path,
  other: path,
  offset,
  length: fc.constantFrom(1, 4_096, 20_000),
  fill: fc.nat(),
});
type Edit = typeof edit extends fc.Arbitrary<infer Value> ? Value : never;

/** An edit that the tree does not allow, such as a write to a directory, is left out. */
function perform(top: string, { kind, at, other, offset, length, fill }: Edit): void {
  const [file, second] = [join(top, at), join(top, other)];
  try {
    fs.mkdirSync(dirname(file), { recursive: true });
    if (kind === 'remove') fs.rmSync(file, { recursive: true });
    else if (kind === 'rename') fs.renameSync(second, file);
    else if (kind === 'link') fs.linkSync(second, file);
    else if (kind === 'symlink') fs.symlinkSync('/nowhere/at/all', file);
    else if (kind === 'mode') fs.chmodSync(file, 0o700 | (fill % 64));
    else if (kind === 'resize') fs.truncateSync(file, offset);
    else {
      const descriptor = fs.openSync(file, fs.constants.O_RDWR | fs.constants.O_CREAT);
      const bytes = Buffer.alloc(length, kind === 'zero' ? 0 : hash('sha1', String(fill), 'buffer'));
      fs.writeSync(descriptor, bytes, 0, length, offset);
      fs.closeSync(descriptor);
    }
  } catch (error) {
    assert.match(String(error), /ENOENT|ENOTDIR|EISDIR|EEXIST|EPERM|ENOTEMPTY|EINVAL/);
  }
}

/** Zeros may become holes. */
const content = (top: string) => describeTree(top).map((entry) => ({ ...entry, hasHoles: false }));

const rounds = fc.array(
  fc.record({
    edits: fc.array(edit, { minLength: 1, maxLength: 6 }),
    isFullDue: fc.boolean(),
    /** Something else updates the snapshot first, so the mirror's notes have a gap. */
    hasGap: fc.boolean(),
    limitBytes: fc.constantFrom(1, 2 ** 30),
    follower: fc.constantFrom('waits', 'follows', 'is interrupted', 'goes back'),
  }),
  { minLength: 3, maxLength: 6 },
);

test('every list restores its tree, whatever a follower had before', async () => {
  const property = fc.property(rounds, async (all) => {
    const pair = new ChangesPair();
    fs.mkdirSync(pair.live);
    const trees = new Map<number, unknown>();
    try {
      for (const { edits, hasGap, follower, ...orders } of all) {
        for (const [index, one] of edits.entries()) {
          perform(pair.live, one);
          if (hasGap && index === 0) await pair.mirror();
        }
        await pair.round(orders);
        trees.set(pair.stored ?? 0, content(pair.live));
        const position = follower === 'goes back' ? Math.ceil((pair.stored ?? 0) / 2) : (pair.stored ?? 0);
        if (follower === 'is interrupted') await pair.receive('follower', position, {}, 1);
        else if (follower !== 'waits')
          assert.deepEqual(content((await pair.receive('follower', position)).tree), trees.get(position));
      }
      assert.deepEqual(content((await pair.receive('follower')).tree), content(pair.live));
      assert.equal((await pair.receive('check', undefined, { comparesWith: pair.live })).difference, null);
    } finally {
      await pair.remove();
    }
  });
  await fc.assert(property, { seed: SEED, numRuns: RUNS });
});

test('a direct receiver needs only the files of each call', async () => {
  const property = fc.property(rounds, async (all) => {
    const pair = new ChangesPair();
    fs.mkdirSync(pair.live);
    try {
      for (const { edits, limitBytes, follower } of all) {
        for (const one of edits) perform(pair.live, one);
        await pair.mirror();
        for (let isWhole = false; !isWhole;) {
          const answer = pair.step({ isDirect: true, limitBytes });
          const bytesOf = (kind: string, name: string) => pair.store.get(kind === 'list' ? `1:${name}` : name);
          const files = answer.files.map(({ kind, name, fileName }) => [fileName, bytesOf(kind, name)]);
          assert.deepEqual((await pair.apply('direct', Object.fromEntries(files))).missing, []);
          isWhole = answer.isWhole;
          if (isWhole) assert.deepEqual(content(join(pair.home, 'direct/received')), content(pair.live));
          // The tree may change between two calls.
          else if (follower === 'is interrupted') break;
        }
      }
    } finally {
      await pair.remove();
    }
  });
  await fc.assert(property, { seed: SEED, numRuns: RUNS });
});
