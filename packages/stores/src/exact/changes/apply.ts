// The receiver's side: one call uses up the lists and the packs in the inbox.
import { lstatSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { freeBytesAtSync, isErrno, removeTree, syncToDisk } from '@idunn/kernel/trees';
import type { RawPath } from '../names.ts';
import type { BlockCatalog } from './catalog.ts';
import { firstDifference } from './difference.ts';
import { BLOCK_BYTES, SEGMENT_BLOCKS, unseal } from './format.ts';
import {
  type AppliedChanges,
  type ApplyOrders,
  inboxIn,
  outboxIn,
  parseFileName,
  RECEIVER_SPARE_BYTES,
  treeIn,
} from './orders.ts';
import { NO_PACK, planWrites, readList } from './read-list.ts';
import { ReceivedTree } from './received-tree.ts';
import { digestOf, type Segment } from './segment.ts';

const MISSING_NAMED = 4_096;
/** The most segments whose digests wait in memory. */
const SEGMENTS_HELD = 256;

type PlannedWrite = Readonly<{ path: RawPath; segment: number; first: number; count: number; at: number }>;

export async function apply(catalog: BlockCatalog, orders: ApplyOrders, onWork: () => void): Promise<AppliedChanges> {
  const { work, keys, comparesWith } = orders;
  const inbox = inboxIn(work);
  mkdirSync(inbox, { recursive: true, mode: 0o700 });
  const fileNames = readdirSync(inbox);
  const files = fileNames.flatMap((fileName) => {
    const file = parseFileName(fileName);
    return file === null ? [] : { ...file, path: join(inbox, fileName) };
  });
  // A damaged file must not fail the next call too.
  using cleanUp = new DisposableStack();
  for (const { path } of files) cleanUp.defer(() => rmSync(path, { force: true }));

  await requireTree(catalog, work);
  const lists = files
    .filter(({ kind }) => kind === 'list')
    .toSorted((one, other) => Number(one.name) - Number(other.name));
  for (const { path } of lists) readList(catalog, readFileSync(path), keys);
  if (lists.length > 0) planWrites(catalog);
  // The catalog must know of each change before the tree does.
  catalog.commit();

  using tree = comparesWith === undefined ? new ReceivedTree(catalog, treeIn(work), orders.owner) : null;
  try {
    await tree?.place();
    const writer = new BlockWriter(catalog, tree);
    writer.write(NO_PACK, null);
    for (const { name, path } of files.filter(({ kind }) => kind === 'pack')) {
      onWork();
      if (tree !== null && freeBytesAtSync(work) < RECEIVER_SPARE_BYTES)
        throw new Error(`the disk of ${work} is nearly full`);
      const pack = catalog.one<{ key: string }>('SELECT key FROM packs WHERE name = ?', name);
      const blocks = pack && unseal(readFileSync(path), pack.key);
      if (blocks === null) throw new Error(`the pack ${name} is damaged`);
      if (blocks !== undefined) writer.write(name, blocks);
    }
    writer.close();
    return conclude(catalog, tree, orders);
  } catch (error) {
    // Somebody has changed the tree, so the next call begins a new one.
    if (isErrno(error, 'ENOENT', 'ENOTDIR', 'EISDIR', 'ELOOP')) await removeTree(treeIn(work));
    throw error;
  }
}

/** Begins an empty tree, unless the catalog describes the one that is there. */
async function requireTree(catalog: BlockCatalog, work: string): Promise<void> {
  const top = treeIn(work);
  const inode = lstatSync(top, { throwIfNoEntry: false })?.ino;
  if (inode !== undefined && inode === catalog.progress.tree) return;
  catalog.clear();
  catalog.commit();
  for (const path of [top, outboxIn(work)]) await removeTree(path);
  mkdirSync(top, { mode: 0o700 });
  await syncToDisk(work);
  catalog.note({ tree: lstatSync(top).ino });
}

/** Makes the writes durable before the catalog records them. Finishes the tree once no pack is missing. */
function conclude(
  catalog: BlockCatalog,
  tree: ReceivedTree | null,
  { comparesWith, owner }: ApplyOrders,
): AppliedChanges {
  const rows = catalog.all<{ pack: string }>('SELECT DISTINCT pack FROM writes LIMIT ?', MISSING_NAMED);
  const isWhole = rows.length === 0;
  if (isWhole) tree?.finish();
  tree?.sync();
  if (isWhole) catalog.run('DELETE FROM touched');
  catalog.commit();
  const { last } = catalog.progress;
  const mayCompare = isWhole && last !== undefined && comparesWith !== undefined;
  return {
    kind: 'applied',
    at: last === undefined ? null : { series: last.series, position: last.position },
    baseId: last?.baseId,
    missing: rows.map(({ pack }) => pack),
    bytes: isWhole ? (catalog.one<{ bytes: number }>('SELECT total(size) AS bytes FROM entries')?.bytes ?? 0) : 0,
    difference: mayCompare ? firstDifference(catalog, comparesWith, owner === undefined) : null,
  };
}

/** Writes the planned blocks of one pack after another, and records their digests. */
class BlockWriter {
  readonly #catalog: BlockCatalog;
  readonly #tree: ReceivedTree | null;
  readonly #segments = new Map<string, Readonly<{ path: RawPath; number: number; segment: Segment }>>();

  constructor(catalog: BlockCatalog, tree: ReceivedTree | null) {
    this.#catalog = catalog;
    this.#tree = tree;
  }

  /** Without `blocks`, it writes zeros. */
  write(pack: string, blocks: Buffer | null): void {
    const writes = this.#catalog.all<PlannedWrite>('SELECT * FROM writes WHERE pack = ? ORDER BY rowid', pack);
    for (const { path, segment: number, first, count, at } of writes) {
      const length = count * BLOCK_BYTES;
      const bytes = blocks?.subarray(at * BLOCK_BYTES, at * BLOCK_BYTES + length) ?? Buffer.alloc(length);
      if (bytes.length < length) throw new Error(`the pack ${pack} lacks blocks`);
      this.#tree?.write(path, (number * SEGMENT_BLOCKS + first) * BLOCK_BYTES, bytes, blocks === null);
      const segment = this.#segmentOf(path, number);
      for (let offset = 0; offset < count; offset++)
        segment.setDigest(first + offset, digestOf(bytes.subarray(offset * BLOCK_BYTES, (offset + 1) * BLOCK_BYTES)));
    }
    this.#catalog.run('DELETE FROM writes WHERE pack = ?', pack);
  }

  #segmentOf(path: RawPath, number: number): Segment {
    const key = `${number}${path}`;
    if (!this.#segments.has(key) && this.#segments.size >= SEGMENTS_HELD) this.close();
    const held = this.#segments.get(key) ?? { path, number, segment: this.#catalog.segment(path, number).segment };
    this.#segments.set(key, held);
    return held.segment;
  }

  close(): void {
    for (const { path, number, segment } of this.#segments.values()) this.#catalog.putSegment(path, number, segment);
    this.#segments.clear();
  }
}
