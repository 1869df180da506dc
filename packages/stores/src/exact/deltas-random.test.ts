import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { mock, test } from 'node:test';
import * as fc from 'fast-check';
import { removeBackup } from '../backups/directory.ts';
import { BLOCK_BYTES } from '../backups/parts/deltas/format.ts';
import { applyMetadata, metadataOf } from './metadata.ts';
import { BackupSeries, deltasOf, noise, type SeriesBackup } from './testing/backup-series.ts';

const SEED = Number(process.env['IDUNN_TEST_SEED'] ?? 98);
const NAMES = ['a', 'b', 'c'];
const SIZE = 150 * BLOCK_BYTES + 77;

const position = fc.oneof(
  fc.nat(SIZE + 40_000),
  fc.nat(160).map((block) => block * BLOCK_BYTES),
);
const change = fc.record({
  name: fc.constantFrom(...NAMES),
  kind: fc.oneof(
    { weight: 5, arbitrary: fc.constantFrom('write', 'zero', 'revert') },
    { weight: 2, arbitrary: fc.constantFrom('resize', 'replace') },
    { weight: 1, arbitrary: fc.constantFrom('chmod', 'attribute', 'remove', 'link') },
  ),
  position,
  length: fc.oneof(fc.nat(20_000), fc.nat(SIZE)),
});
type Change = typeof change extends fc.Arbitrary<infer Value> ? Value : never;
const round = fc.record({
  changes: fc.array(change, { maxLength: 4 }),
  renewsParts: fc.nat(5).map((value) => value > 0),
  deletes: fc.option(fc.nat(), { freq: 2 }),
});

const original = (name: string): Buffer => noise(NAMES.indexOf(name), SIZE);

function apply(series: BackupSeries, { name, kind, position: at, length }: Change): void {
  const file = join(series.data, name);
  if (!fs.existsSync(file)) series.write(name, 0, original(name));
  switch (kind) {
    case 'write':
      return series.write(name, at, noise(at + length, length));
    case 'zero':
      return series.write(name, at, Buffer.alloc(length));
    case 'revert':
      return series.write(name, 0, original(name).subarray(0, at));
    case 'resize':
      fs.truncateSync(file, at);
      return series.write(name, 0, Buffer.alloc(0));
    case 'replace':
      // Another file of the same size, mode and time.
      fs.writeFileSync(`${file}.new`, fs.readFileSync(file).fill(length, 0, Math.min(length, fs.statSync(file).size)));
      applyMetadata(Buffer.from(`${file}.new`), metadataOf(Buffer.from(file), fs.statSync(file)));
      return fs.renameSync(`${file}.new`, file);
    case 'chmod':
      return fs.chmodSync(file, 0o600 | (length & 0o077));
    case 'attribute': {
      const attributes = new Map([['user.note', btoa(String(length))]]);
      applyMetadata(Buffer.from(file), { ...metadataOf(Buffer.from(file), fs.statSync(file)), attributes });
      return;
    }
    case 'remove':
      return fs.rmSync(file);
    case 'link':
      fs.rmSync(join(series.data, 'linked'), { force: true });
      return fs.linkSync(file, join(series.data, 'linked'));
  }
}

test('after any changes and deletions, each backup comes back as it was taken', async () => {
  let stacked = 0;
  const property = fc.property(fc.array(round, { minLength: 5, maxLength: 10 }), async (rounds) => {
    using series = new BackupSeries();
    // Here the ballast has a part of its own, so that the other parts are dropped when they become outdated.
    const backups: SeriesBackup[] = [await series.take()];
    for (const name of NAMES) series.write(name, 0, original(name));
    for (const { changes, renewsParts, deletes } of rounds) {
      for (const one of changes) apply(series, one);
      const backup = await series.take({ renewsParts });
      if (deltasOf(backup).some(({ layers }) => layers.length > 1)) stacked += 1;
      if (deletes !== null) await removeBackup(backups.splice(deletes % backups.length, 1)[0]?.file ?? '');
      backups.push(backup);
    }
    fs.rmSync(series.shared, { recursive: true });
    for (const backup of backups) await series.assertRestores(backup);
  });
  await fc.assert(property, { seed: SEED, numRuns: 15 });
  assert.ok(stacked > 0, 'no backup had a file with several layers');
});

const CRASH = 'crashed';

/** Runs `work`, but lets only so many changes to the disk happen. Returns whether it got to its end. */
async function crashAfter(changes: number, work: () => Promise<unknown>): Promise<boolean> {
  let left = changes;
  const failing =
    (real: (...given: never[]) => unknown, fail: () => unknown) =>
    (...given: never[]): unknown =>
      left-- > 0 ? real(...given) : fail();
  for (const name of ['link', 'copyFile', 'open', 'rename', 'writeFile', 'rm', 'unlink'] as const)
    mock.method(
      fs.promises,
      name,
      failing(fs.promises[name], () => Promise.reject(new Error(CRASH))),
    );
  for (const name of ['rmSync', 'writeFileSync'] as const)
    mock.method(
      fs,
      name,
      failing(fs[name], () => assert.fail(CRASH)),
    );
  syncBuiltinESMExports();
  try {
    await work();
  } catch (error) {
    if (left >= 0) throw error;
  } finally {
    mock.restoreAll();
    syncBuiltinESMExports();
  }
  return left >= 0;
}

test('I6: a packing that crashes at any step harms no backup, and is repeated or followed by another', async () => {
  let [steps, hasEnded] = [0, false];
  for (; !hasEnded; steps++) {
    using series = new BackupSeries();
    for (const name of NAMES) series.write(name, 0, original(name));
    await series.take();
    series.rewrite('a', 0, 2);
    await series.take();
    series.rewrite('b', 0, 2);
    const earlier = await series.take();
    // This packing drops one block file, shares one, writes one, and makes a new part.
    series.rewrite('a', 0, 3);
    series.rewrite('c', 0, 150);
    const file = series.newDirectory();
    hasEnded = await crashAfter(steps, () => series.take({ file }));

    const isRepeated = steps % 2 === 0;
    if (!isRepeated) series.rewrite('a', 2, 2);
    const later = await series.take(isRepeated ? { file } : {});
    assert.equal(deltasOf(later).length, 2);
    for (const backup of [earlier, later]) await series.assertRestores(backup);
    const needed = fs.readdirSync(later.file);
    const isLeftOver = (name: string): boolean =>
      name !== 'latest.deltas' && !needed.some((one) => name.startsWith(one));
    assert.deepEqual(fs.readdirSync(series.shared).filter(isLeftOver), [], `after ${steps} steps`);
  }
  assert.ok(steps > 15, `only ${steps} steps`);
});
