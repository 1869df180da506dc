import { readSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { endianness } from 'node:os';
import { firstOfEach, type Page, type Pages } from '../piece.ts';

/* SQLite's write-ahead log and its index, as https://sqlite.org/walformat.html and fileformat.html#walformat say. */
const LOG_HEAD_BYTES = 32;
const FRAME_HEAD_BYTES = 24;
const INDEX_HEAD_BYTES = 48;
const INDEX_VERSION = 3_007_000;
const READ_BYTES = 1_048_576;
/** The index header is inconsistent only while a writer updates it. */
const INDEX_TRIES = 100;

/** A position in one log: its salts, a number of frames, and the checksum of the last of them. */
export interface LogPlace {
  readonly salts: string;
  readonly frames: number;
  readonly checksum: string;
}

/**
 * The commit state according to SQLite's log index. The log alone is not reliable: a killed writer leaves frames with a
 * commit mark and valid checksums, which the next writer overwrites.
 */
export interface LogIndex extends LogPlace {
  /** Frames that a checkpoint has copied into the database file. */
  readonly copiedBack: number;
  readonly pageBytes: number;
  readonly pages: number;
  /** The database file's mtime, read after all other fields. */
  readonly modifiedMs: number;
}

export interface DatabaseFiles {
  readonly database: FileHandle;
  readonly log: FileHandle;
  readonly index: FileHandle;
}

async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(length);
  const { bytesRead } = await file.read(bytes, 0, length, position);
  return bytes.subarray(0, bytesRead);
}

/**
 * Reads both copies of the index header and the count of checkpointed frames. Returns `null` if a writer interfered.
 * The header is reread after the count, as SQLite does, because a checkpoint that saw a later commit omits that
 * commit's pages.
 */
function headOfIndex({ fd }: FileHandle): Buffer | null {
  const [head, again] = [Buffer.alloc(2 * INDEX_HEAD_BYTES + 4), Buffer.alloc(INDEX_HEAD_BYTES)];
  for (const bytes of [head, again]) readSync(fd, bytes, 0, bytes.length, 0);
  const isWhole = [0, INDEX_HEAD_BYTES].every((at) => head.subarray(at, at + INDEX_HEAD_BYTES).equals(again));
  return isWhole && head[12] === 1 ? head : null;
}

export async function readIndex(files: DatabaseFiles): Promise<LogIndex> {
  for (let tries = 0; tries < INDEX_TRIES; tries++) {
    const head = headOfIndex(files.index);
    if (head === null) {
      await files.index.stat(); // Gives its writer the time.
      continue;
    }
    const word = (at: number): number => (endianness() === 'LE' ? head.readUInt32LE(at) : head.readUInt32BE(at));
    if (word(0) !== INDEX_VERSION) throw new Error(`the index of its log has the unknown version ${word(0)}`);
    const [first, { size, mtimeMs }] = await Promise.all([readAt(files.database, 16, 2), files.database.stat()]);
    const pageBytes = first.readUInt16BE() === 1 ? 65_536 : first.readUInt16BE();
    if (pageBytes < 512) throw new Error('it has no valid page size');
    return {
      salts: head.toString('hex', 32, 40),
      frames: word(16),
      checksum: [24, 28].map((at) => word(at).toString(16).padStart(8, '0')).join(''),
      copiedBack: word(96),
      pageBytes,
      pages: word(20) === 0 ? Math.floor(size / pageBytes) : word(20),
      modifiedMs: mtimeMs,
    };
  }
  throw new Error('the index of its log is being rebuilt');
}

const frameAt = (frame: number, pageBytes: number): number =>
  LOG_HEAD_BYTES + (frame - 1) * (FRAME_HEAD_BYTES + pageBytes);

/** Whether the log holds a commit at exactly this position. */
export async function holds(files: DatabaseFiles, place: LogPlace, pageBytes: number): Promise<boolean> {
  if (place.frames === 0) return false;
  const head = await readAt(files.log, frameAt(place.frames, pageBytes), FRAME_HEAD_BYTES);
  return head.toString('hex', 8) === place.salts + place.checksum && head.readUInt32BE(4) !== 0;
}

/** The newest version of each page in the frames after `after`, up to the commit that `index` names. */
export async function* changedPages(
  files: DatabaseFiles,
  index: LogIndex,
  after: number,
  isFirst: (page: Page) => boolean = firstOfEach(index.pages),
): Pages {
  if (after >= index.frames) return;
  const frameBytes = FRAME_HEAD_BYTES + index.pageBytes;
  const atOnce = Math.ceil(READ_BYTES / frameBytes);
  for (let last = index.frames; last > after; last -= atOnce) {
    const count = Math.min(atOnce, last - after);
    const frames = await readAt(files.log, frameAt(last - count + 1, index.pageBytes), count * frameBytes);
    const batch: Page[] = [];
    for (let at = (count - 1) * frameBytes; at >= 0; at -= frameBytes) {
      if (frames.toString('hex', at + 8, at + 16) !== index.salts) throw new LogLost();
      batch.push({ number: frames.readUInt32BE(at), bytes: frames.subarray(at + FRAME_HEAD_BYTES, at + frameBytes) });
    }
    yield batch.filter(isFirst);
  }
  // Check that the log was not restarted during the read. A restart shows in the index before any frame is overwritten.
  const isSame = (await readIndex(files)).salts === index.salts && (await holds(files, index, index.pageBytes));
  if (!isSame) throw new LogLost();
}

/** All pages at the commit that `index` names. A reader that began before `index` was read must be open throughout. */
export async function* allPages(files: DatabaseFiles, index: LogIndex): Pages {
  const { pageBytes, pages } = index;
  const isFirst = firstOfEach(pages);
  let fromLog = 0;
  for await (const batch of changedPages(files, index, index.copiedBack, isFirst)) {
    fromLog += batch.length;
    yield batch;
  }
  // Only SQLite's lock-byte page may be missing from both files.
  if (pages > (await files.database.stat()).size / pageBytes + fromLog + 1) throw new Error('it is cut short');
  const atOnce = READ_BYTES / pageBytes;
  for (let before = 0; before < pages; before += atOnce) {
    const count = Math.min(atOnce, pages - before);
    const read = await readAt(files.database, before * pageBytes, count * pageBytes);
    const bytes = read.length === count * pageBytes ? read : Buffer.concat([read], count * pageBytes);
    const pageAt = (at: number): Page => ({
      number: before + at + 1,
      bytes: bytes.subarray(at * pageBytes, (at + 1) * pageBytes),
    });
    yield Array.from({ length: count }, (_, at) => pageAt(at)).filter(isFirst);
  }
}

/** Frames were overwritten before they were read, so copying can continue only with a full copy. */
export class LogLost extends Error {
  constructor() {
    super('its log was begun anew while it was read');
  }
}
