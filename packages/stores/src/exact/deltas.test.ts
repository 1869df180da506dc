import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { mock, test } from 'node:test';
import { z } from 'zod';
import { removeBackup } from '../backups/directory.ts';
import { DIGESTS_ENDING } from '../backups/parts/deltas/digests.ts';
import { BLOCK_BYTES, DELTA_LIST, ROW_BYTES } from '../backups/parts/deltas/format.ts';
import { BLOCK_FILES_LIMIT, HISTORY } from '../backups/parts/deltas/history.ts';
import { PART_LIST, partListSchema } from '../backups/parts/layout.ts';
import { readShared, writeIndex } from '../backups/parts/shared.ts';
import { dropUnfinishedParts } from '../backups/parts/unfinished.ts';
import { repack } from '../backups/repack.ts';
import { metadataOf } from './metadata.ts';
import { BackupSeries, deltasOf, digestTree, noise, type SeriesBackup } from './testing/backup-series.ts';

const BLOCKS = 400;

/** A series whose first backup holds the file `db`. */
async function begin(): Promise<BackupSeries> {
  const series = new BackupSeries();
  series.rewrite('db', 0, BLOCKS);
  await series.take();
  return series;
}

function takeChanged(series: BackupSeries, first: number, blocks: number): Promise<SeriesBackup> {
  series.rewrite('db', first, blocks);
  return series.take();
}

const layerSizes = (backup: SeriesBackup): number[] =>
  deltasOf(backup).flatMap(({ layers }) => layers.map(({ blocks }) => blocks));
const partsOf = ({ file }: SeriesBackup): unknown => JSON.parse(fs.readFileSync(join(file, PART_LIST), 'utf8'));

/** Flips a byte as a bad disk does, which leaves the file's time alone. */
function damage(file: string, position: number): void {
  const bytes = fs.readFileSync(file);
  const times = `${file}.times`;
  execFileSync('touch', ['-r', file, times]);
  fs.writeFileSync(file, bytes.fill(bytes.readUInt8(position) ^ 1, position, position + 1));
  execFileSync('touch', ['-r', times, file]);
  fs.rmSync(times);
}

test('seventeen backups cost one copy and the changed blocks, and the last needs none of the others', async () => {
  using series = await begin();
  const backups: SeriesBackup[] = [];
  for (let count = 0; count < 16; count++) backups.push(await takeChanged(series, count * 20, 4));
  const changedBytes = (BLOCKS + 16 * 4) * BLOCK_BYTES;
  assert.ok(series.storedBytes() < changedBytes * 1.1, `${series.storedBytes()} bytes`);
  const last = await series.take();
  assert.equal(layerSizes(last).length, 16);
  for (const { file } of backups) await removeBackup(file);
  assert.ok(backups.every(({ file }) => !fs.existsSync(file)));
  fs.rmSync(series.shared, { recursive: true });
  await series.assertRestores(last);
});

test('blocks that change again and again do not pile up in a backup', async () => {
  using series = await begin();
  for (let count = 0; count < 8; count++) {
    series.rewrite('db', 100 + count, 1);
    const backup = await takeChanged(series, 0, 80);
    assert.ok(layerSizes(backup).reduce((sum, blocks) => sum + blocks) <= 80 * 4 + 8);
    if (count === 7) await series.assertRestores(backup);
  }
});

test('a backup has a limited number of block files', async () => {
  using series = await begin();
  for (let block = 0; block < BLOCK_FILES_LIMIT; block++) await takeChanged(series, block, 1);
  const last = await takeChanged(series, 99, 1);
  assert.deepEqual(layerSizes(last), [...Array.from({ length: 16 }, () => 1), 17]);
  assert.equal(fs.readdirSync(series.shared).filter((name) => name.endsWith('.blocks')).length, 17);
  await series.assertRestores(last);
});

test('a file is packed anew once three quarters of it differ, and is then the base of later deltas', async () => {
  using series = await begin();
  assert.deepEqual(layerSizes(await takeChanged(series, 0, 300)), [300]);
  assert.deepEqual(deltasOf(await takeChanged(series, 300, 1)), []);
  const last = await takeChanged(series, 0, 2);
  assert.deepEqual(layerSizes(last), [2]);
  await series.assertRestores(last);
});

test('a download joins the deltas into one ordinary archive', async () => {
  using series = await begin();
  const backup = await takeChanged(series, 399, 5);
  const file = join(series.home, 'joined.tar.gz');
  fs.writeFileSync(file, '');
  assert.ok((await repack({ from: backup.file, file })).ok);
  await series.assertRestores({ ...backup, file });
});

test('a file with a delta keeps its holes, and the manifest counts no more than it has', async () => {
  using series = await begin();
  series.rewrite('ballast', 10, 100);
  const { file, manifest } = await series.take();
  assert.equal(manifest.holeBytes, 2 ** 24 - 100 * BLOCK_BYTES);
  assert.deepEqual(
    deltasOf({ file, manifest, tree: [] }).map(({ path, isSparse }) => [path, isSparse]),
    [['data/ballast', true]],
  );
});

test('a damaged backup is refused, and the next one does not share the damage', async () => {
  const harms: [harm: (blocks: string, list: string) => void, expected: RegExp][] = [
    [(blocks) => damage(blocks, 3), /\.blocks: a table of its blocks has another digest/],
    [(blocks) => damage(blocks, 2 * ROW_BYTES + 5_000), /incorrect data check|data\/db has another digest/],
    [(blocks) => fs.truncateSync(blocks, 9_000), /\.blocks: unexpected end of file/],
    [(blocks) => fs.rmSync(blocks), /\.blocks: ENOENT/],
    [(_, list) => damage(list, 70), /deltas\.json has another digest than parts\.json says/],
  ];
  for (const [harm, expected] of harms) {
    using series = await begin();
    const backup = await takeChanged(series, 7, 2);
    harm(join(backup.file, deltasOf(backup)[0]?.layers[0]?.name ?? ''), join(backup.file, DELTA_LIST));
    assert.match(JSON.stringify(await series.restored(backup.file)), expected);
    await series.assertRestores(await series.take());
  }
});

test('if the records beside the parts are damaged or lost, the next backup only packs more', async () => {
  const digestsIn = (shared: string): string => join(shared, `${readShared(shared)[0]?.name}${DIGESTS_ENDING}`);
  const harms: [harm: (shared: string) => void, layers: number[]][] = [
    [(shared) => fs.writeFileSync(join(shared, HISTORY), '{'), [5]],
    [(shared) => fs.rmSync(digestsIn(shared)), []],
    [(shared) => damage(digestsIn(shared), fs.statSync(digestsIn(shared)).size - 1), []],
  ];
  for (const [harm, layers] of harms) {
    using series = await begin();
    await takeChanged(series, 0, 2);
    harm(series.shared);
    const backup = await takeChanged(series, 10, 3);
    assert.deepEqual(layerSizes(backup), layers);
    await series.assertRestores(backup);
  }
});

/** Takes a backup, and calls `change` once the data is listed. */
async function takeDuring(series: BackupSeries, change: () => void): Promise<SeriesBackup> {
  const { readFileSync } = fs;
  const reading = mock.method(fs, 'readFileSync', (...given: Parameters<typeof readFileSync>) => {
    if (given[0] === join(series.shared, HISTORY)) change();
    return readFileSync(...given);
  });
  syncBuiltinESMExports();
  try {
    return await series.take();
  } finally {
    reading.mock.restore();
    syncBuiltinESMExports();
  }
}

// A backup on another disk packs the linked files, which the running service can still write.
for (const [name, blocks] of [
  ['db', BLOCKS / 2],
  ['db', 0],
  ['db', BLOCKS + 1],
  ['new', BLOCKS + 1],
] as const)
  test(`a backup restores if the file ${name} gets a size of ${blocks} blocks after the listing`, async () => {
    using series = await begin();
    series.rewrite(name, 0, name === 'new' ? BLOCKS : 1);
    const backup = await takeDuring(series, () => fs.truncateSync(join(series.data, name), blocks * BLOCK_BYTES));
    await series.assertRestores(backup);
    await series.assertRestores(await takeChanged(series, 0, 1));
  });

test('a packing that fails gives the room of its deltas back', async () => {
  using series = await begin();
  const { file } = await takeChanged(series, 0, 2);
  await dropUnfinishedParts({ file, shared: series.shared });
  assert.deepEqual(fs.readdirSync(file).toSorted(), ['backup.json', PART_LIST]);
});

test('a part that an earlier version has indexed is still shared', async () => {
  using series = await begin();
  const [part = assert.fail()] = readShared(series.shared);
  const entries = part.entries.map(([path, stamp, digest]) => {
    if (digest === '') return [path, stamp, digest] as const;
    const file = join(series.data, '..', path);
    const { uid, gid, attributes } = metadataOf(Buffer.from(file), fs.statSync(file));
    const hash = createHash('sha256').update(JSON.stringify([uid, gid, [...attributes]]));
    // With another inode, only the digest can show that the file is unchanged.
    const moved = [stamp[0], stamp[1], stamp[2], 1, 1] as const;
    return [path, moved, hash.update(fs.readFileSync(file)).digest('base64url')] as const;
  });
  await writeIndex(series.shared, { ...part, entries });
  fs.rmSync(join(series.shared, part.name + DIGESTS_ENDING));

  const whole = await takeChanged(series, 0, 1);
  assert.deepEqual(partListSchema.parse(partsOf(whole)).at(-1)?.without, ['data', 'data/db']);
  assert.ok(fs.existsSync(join(whole.file, part.name)));
  const later = await takeChanged(series, 0, 1);
  assert.deepEqual(layerSizes(later), [1]);
  for (const backup of [whole, later]) await series.assertRestores(backup);
});

test('released versions refuse a backup with a delta, even one that only changes the time', async () => {
  const released = z.array(z.object({ name: z.string().regex(/^[\w-]+\.tar\.gz$/) }));
  using series = await begin();
  assert.ok(released.safeParse(partsOf(await series.take())).success);
  series.write('db', 0, Buffer.alloc(0));
  const backup = await series.take();
  assert.deepEqual(layerSizes(backup), []);
  assert.ok(!released.safeParse(partsOf(backup)).success);
});

const skip = spawnSync('python3', ['--version']).status !== 0 && 'needs python3';

test('the manual’s steps restore a backup with deltas by hand', { skip }, async () => {
  using series = await begin();
  series.write('größe 2', 0, noise(1, 2_000_000));
  await takeChanged(series, 0, 30);
  fs.truncateSync(join(series.data, 'größe 2'), 1_500_001);
  series.write('größe 2', 5, noise(2, 9));
  series.write('db', BLOCKS * BLOCK_BYTES, noise(3, 10_000));
  const backup = await takeChanged(series, 20, 30);
  assert.equal(layerSizes(backup).length, 3);

  const cwd = fs.mkdtempSync(join(series.home, 'by-hand-'));
  for (const { name, without } of partListSchema.parse(partsOf(backup)).toReversed()) {
    const excluded = without.flatMap((path) => ['--exclude', `state/${path}`]);
    const flags = ['--no-recursion', ...excluded, '--warning=none', '-xpzf'];
    if (name !== DELTA_LIST) execFileSync('tar', [...flags, join(backup.file, name)], { cwd });
  }
  const manual = fs.readFileSync(new URL('../../../../docs/reference/data.md', import.meta.url), 'utf8');
  const [, script = ''] = /```python\n([^`]*)```/.exec(manual) ?? [];
  execFileSync('python3', ['-c', script, backup.file], { cwd });
  const patched = (tree: readonly object[]): object[] => tree.slice(2);
  assert.deepEqual(patched(digestTree(join(cwd, 'state/data'))), patched(backup.tree));
});
