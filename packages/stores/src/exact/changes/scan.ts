// Compares a still tree with the catalog. What differs goes into the catalog, into packs, and into the next list.
import { createHash } from 'node:crypto';
import { closeSync, constants, openSync } from 'node:fs';
import { nextData } from '../blocks.ts';
import { type RawPath, rawPath, readable } from '../names.ts';
import { type ByteRange, contentStamp, WrittenRanges } from '../written.ts';
import type { BlockCatalog, CatalogRow } from './catalog.ts';
import { BLOCK_BYTES, type ListedTreeEntry, type ListRecord, SEGMENT_BLOCKS } from './format.ts';
import type { StillTree } from './orders.ts';
import type { PackWriter } from './outbox.ts';
import { isZeros, UNKNOWN } from './segment.ts';
import { entryOf, readBlocks, type SeenEntry, TreeReader } from './tree.ts';

const SEGMENT_BYTES = SEGMENT_BLOCKS * BLOCK_BYTES;

export interface ScanSetting {
  readonly catalog: BlockCatalog;
  readonly packs: PackWriter;
  readonly limitBlocks: number;
  /** Whether a renamed file may keep the blocks that were sent under its old name. */
  readonly reusesPacks: boolean;
  /** Called often. It may end the process. */
  readonly onWork: () => void;
}

type BlockRange = readonly [first: number, end: number];

export class Scan {
  hasChanges = false;
  passedBytes = 0;
  readonly #setting: ScanSetting;
  readonly #catalog: BlockCatalog;
  readonly #reader: TreeReader;
  readonly #written: WrittenRanges;
  /** These are removed last, so that a renamed file still finds its blocks. */
  readonly #gone: RawPath[] = [];

  constructor(setting: ScanSetting, tree: StillTree) {
    this.#setting = setting;
    this.#catalog = setting.catalog;
    this.#reader = new TreeReader(rawPath(tree.path));
    this.#written = new WrittenRanges(tree.writtenIn);
  }

  /** Returns false if the scan has stopped at its limit. */
  run(): boolean {
    if (!this.#directory('')) return false;
    for (const path of this.#gone) this.#remove(path);
    return true;
  }

  #directory(path: RawPath): boolean {
    this.#setting.onWork();
    const [seen, row] = [this.#reader.look(path), this.#catalog.row(path)];
    if (seen?.status.isDirectory() !== true) throw new Error(`the snapshot${readable(path)} is not a directory`);
    this.#update(seen, row);
    const { listing, fileBytes, directories } = summaryOf(this.#reader.inside(path));
    if (listing === row?.listing) this.passedBytes += fileBytes;
    else if (!this.#updateInside(path, listing)) return false;
    return directories.every((inner) => this.#directory(inner));
  }

  /** Updates all but the subdirectories of a directory. Returns false if the scan has reached its limit. */
  #updateInside(path: RawPath, listing: string): boolean {
    this.#catalog.run('UPDATE entries SET listing = NULL WHERE path = ?', path);
    const present = new Set<RawPath>();
    for (const seen of this.#reader.inside(path)) {
      if (!seen.status.isDirectory() && !this.#update(seen, this.#catalog.row(seen.path))) return false;
      this.passedBytes += seen.status.isFile() ? seen.status.size : 0;
      present.add(seen.path);
    }
    const gone = this.#catalog.children(path, (child) => !present.has(child));
    for (const child of gone) this.#gone.push(child);
    // The scan may stop before it removes those, and the next one must then find them again.
    if (gone.length === 0) this.#catalog.run('UPDATE entries SET listing = ? WHERE path = ?', listing, path);
    return true;
  }

  /** Returns false if the scan has reached its limit before the entry was complete. */
  #update(seen: SeenEntry, known: CatalogRow | undefined): boolean {
    const { path, status, firstName } = seen;
    const stamp = firstName === undefined ? contentStamp(status) : `link ${firstName}`;
    if (known?.stamp === stamp && known.ctime === status.ctimeMs) return true;

    const entry = entryOf(seen);
    const row = known && JSON.parse(known.entry).kind === entry.kind ? known : undefined;
    if (known !== row) this.#remove(path);
    if (row?.entry !== JSON.stringify(entry)) {
      this.#catalog.putEntry(path, entry);
      this.#record(['entry', path, entry]);
    }
    if (row !== undefined && entry.size < JSON.parse(row.entry).size) this.#forgetLastBlock(path, entry.size);
    if (row === undefined && entry.size > 0 && this.#setting.reusesPacks) this.#adoptBlocks(path, entry);
    const isWhole = entry.size === 0 || this.#blocks(seen, row?.stamp ?? '');
    this.#catalog.run(
      'UPDATE entries SET stamp = ?, ctime = ? WHERE path = ?',
      isWhole ? stamp : '',
      status.ctimeMs,
      path,
    );
    return isWhole;
  }

  /** The receiver cuts the last block of a file that has shrunk. Its digest is wrong, also if the file grows again. */
  #forgetLastBlock(path: RawPath, size: number): void {
    const [number, block] = [Math.floor(size / SEGMENT_BYTES), Math.floor(size / BLOCK_BYTES) % SEGMENT_BLOCKS];
    const { segment } = this.#catalog.segment(path, number);
    if (segment.packAt(block) === null) return;
    segment.setDigest(block, UNKNOWN);
    this.#catalog.putSegment(path, number, segment);
  }

  /** Gives a new file the blocks of one with the same size and time. They are compared all the same. */
  #adoptBlocks(path: RawPath, { size, mtimeMs }: ListedTreeEntry): void {
    const sql = "SELECT path, stamp FROM entries WHERE size = ? AND mtime = ? AND stamp != '' AND path != ? LIMIT 1";
    const twin = this.#catalog.one<CatalogRow>(sql, size, mtimeMs, path);
    if (twin === undefined) return;
    for (const number of this.#catalog.segmentNumbers(twin.path)) {
      const { segment } = this.#catalog.segment(twin.path, number);
      this.#catalog.putSegment(path, number, segment);
      this.#record(['blocks', path, number, segment.runs()]);
    }
  }

  #blocks(seen: SeenEntry, knownStamp: string): boolean {
    const { path, file, status } = seen;
    const ranges = this.#written.between(path, knownStamp, contentStamp(status)) ?? [[0, status.size]];
    if (ranges.length === 0) return true;
    using files = new DisposableStack();
    const descriptor = files.adopt(openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW), closeSync);
    for (const [number, blocks] of bySegment(ranges, status.size)) {
      if (this.#setting.packs.blocks >= this.#setting.limitBlocks) {
        // The next scan skips the segments before this one, also those that had no change.
        const sql = 'UPDATE segments SET stamp = ?1 WHERE path = ?2 AND number < ?3 AND stamp != ?1';
        this.#catalog.run(sql, contentStamp(status), path, number);
        return false;
      }
      this.#segment(seen, descriptor, number, blocks);
    }
    return true;
  }

  #segment({ path, status }: SeenEntry, descriptor: number, number: number, ranges: readonly BlockRange[]): void {
    this.#setting.onWork();
    const [{ size }, stamp, base] = [status, contentStamp(status), number * SEGMENT_BLOCKS];
    const { segment, stamp: comparedWith } = this.#catalog.segment(path, number);
    // An earlier scan has stopped further on in this file.
    if (comparedWith === stamp) return;
    const start = number * SEGMENT_BYTES;
    if (comparedWith === undefined && nextData(descriptor, start, size) >= Math.min(size, start + SEGMENT_BYTES))
      return;

    const changed = new Set<number>();
    for (const [first, end] of ranges)
      readBlocks(descriptor, { first, end, size }, (block, digest, bytes) => {
        if (digest === segment.digestAt(block - base)) return;
        const [pack, index] = isZeros(digest) ? [null, 0] : this.#setting.packs.add(bytes);
        segment.set(block - base, pack, index, digest);
        changed.add(block - base);
      });
    if (changed.size === 0) return;
    this.#catalog.putSegment(path, number, segment, stamp);
    this.#record(['blocks', path, number, segment.runs((block) => changed.has(block))]);
  }

  #remove(path: RawPath): void {
    for (const child of this.#catalog.children(path)) this.#remove(child);
    this.#catalog.removeEntry(path);
    this.#record(['remove', path]);
  }

  #record(record: ListRecord): void {
    this.hasChanges = true;
    this.#catalog.run('INSERT INTO pending (record) VALUES (?)', JSON.stringify(record));
  }
}

interface DirectorySummary {
  /** A digest of the entries. While it stays, the catalog need not be asked about any but the subdirectories. */
  readonly listing: string;
  readonly fileBytes: number;
  readonly directories: readonly RawPath[];
}

function summaryOf(entries: Iterable<SeenEntry>): DirectorySummary {
  const [listing, directories] = [createHash('sha256'), [] as RawPath[]];
  let fileBytes = 0;
  for (const { path, status, firstName = '' } of entries) {
    const facts = status.isDirectory() ? '' : `${contentStamp(status)} ${status.ctimeMs} ${firstName}`;
    listing.update(`${path}\0${facts}\0`);
    if (status.isDirectory()) directories.push(path);
    if (status.isFile()) fileBytes += status.size;
  }
  return { listing: listing.digest('base64'), fileBytes, directories };
}

/** Turns ranges of bytes into sorted ranges of whole blocks within a file, for each segment. */
function bySegment(ranges: readonly ByteRange[], size: number): ReadonlyMap<number, readonly BlockRange[]> {
  const segments = new Map<number, BlockRange[]>();
  let next = 0;
  for (const [startByte, endByte] of ranges.toSorted(([one], [other]) => one - other)) {
    const end = Math.ceil(Math.min(endByte, size) / BLOCK_BYTES);
    for (let first = Math.max(next, Math.floor(startByte / BLOCK_BYTES)); first < end; first = next) {
      const number = Math.floor(first / SEGMENT_BLOCKS);
      next = Math.min(end, (number + 1) * SEGMENT_BLOCKS);
      if (!segments.has(number)) segments.set(number, []);
      segments.get(number)?.push([first, next]);
    }
  }
  return segments;
}
