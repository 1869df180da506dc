// Reads the committed pages of a SQLite database from its bytes (https://sqlite.org/fileformat.html). SQLite itself
// would take locks, create or apply side files, change their owner, and follow links.
import { type FileHandle, open } from 'node:fs/promises';
import { pin, SQLITE_HEADER } from '@idunn/kernel/ownership';
import { JOURNAL_MAGIC } from '@idunn/kernel/state-files';

const HEADER_BYTES = { database: 100, log: 32, frame: 24 } as const;
/** The last bit of a log's magic number gives the byte order of its checksums. */
const LOG_MAGIC = 0x377f_0682;
/** A migration that deletes most of a large table leaves a log of that table's size. */
const LOG_LIMIT_BYTES = 8 * 1_024 ** 3;
const CHUNK_BYTES = 512 * 1_024;
/** The size of the largest page. */
const READ_AHEAD_BYTES = 65_536;
const ENCODINGS = ['utf-8', 'utf-8', 'utf-16le', 'utf-16be'] as const;

export interface SqlitePages {
  /** The bytes of a page, without those that an extension has reserved. */
  readonly usableBytes: number;
  readonly encoding: string;
  read(page: number): Promise<Buffer>;
}

/**
 * Runs `work` on the pages of the database `name`, which lies in a pinned directory. Throws if the database is damaged
 * or half written, or if its program has rewritten pages meanwhile.
 */
export async function withPages<T>(
  name: string,
  signal: AbortSignal,
  work: (pages: SqlitePages) => Promise<T>,
): Promise<T> {
  await using database = await openPlain(name);
  await using log = await openPlain(`${name}-wal`);
  if (database === null) throw new Error('it is no plain file');
  const version = await versionOf(name, database, log);

  const header = await bytesAt(database, 0, HEADER_BYTES.database);
  if (!header.toString('latin1').startsWith(SQLITE_HEADER)) throw new Error('it has no header');
  const pageBytes = header.readUInt16BE(16) === 1 ? 65_536 : header.readUInt16BE(16);
  if (pageBytes < 512) throw new Error('its header is damaged');
  const logged = log === null ? new Map<number, number>() : await committedFrames(log, pageBytes, signal);

  // A table's pages mostly lie near each other, and each read costs far more than its bytes.
  let ahead: { readonly start: number; readonly bytes: Buffer } | undefined;
  async function fromDatabase(file: FileHandle, position: number): Promise<Buffer> {
    const start = position - (position % READ_AHEAD_BYTES);
    if (ahead?.start !== start) ahead = { start, bytes: await bytesAt(file, start, READ_AHEAD_BYTES) };
    return ahead.bytes.subarray(position - start, position - start + pageBytes);
  }

  const read = async (page: number): Promise<Buffer> => {
    signal.throwIfAborted();
    const inLog = logged.get(page);
    if (page < 1) throw new Error('its pages are damaged');
    const bytes = await (log && inLog
      ? bytesAt(log, inLog, pageBytes)
      : fromDatabase(database, (page - 1) * pageBytes));
    if (bytes.length !== pageBytes) throw new Error(`it has no page ${page}`);
    return bytes;
  };

  const first = await read(1);
  const encoding = ENCODINGS[first.readUInt32BE(56)] ?? 'utf-8';
  const result = await work({ usableBytes: pageBytes - first.readUInt8(20), encoding, read });
  if (version !== (await versionOf(name, database, log))) throw new Error('it changed while it was read');
  return result;
}

/** A text that changes when a page that was read may have changed. A log that only grows changes none. */
async function versionOf(name: string, database: FileHandle, log: FileHandle | null): Promise<string> {
  await using journal = await openPlain(`${name}-journal`);
  if (journal !== null && JOURNAL_MAGIC.equals(await bytesAt(journal, 0, JOURNAL_MAGIC.length)))
    throw new Error('a transaction has half written it');
  const { size, mtimeNs } = await database.stat({ bigint: true });
  return `${size} ${mtimeNs} ${log && (await bytesAt(log, 0, HEADER_BYTES.log)).toString('hex')}`;
}

/** Maps each page to the position of its newest committed content in the log. */
async function committedFrames(log: FileHandle, pageBytes: number, signal: AbortSignal): Promise<Map<number, number>> {
  const [committed, pending] = [new Map<number, number>(), new Map<number, number>()];
  const header = await bytesAt(log, 0, HEADER_BYTES.log);
  if (header.length < HEADER_BYTES.log || (header.readUInt32BE(0) & ~1) !== LOG_MAGIC) return committed;
  const isLittleEndian = header.readUInt32BE(0) === LOG_MAGIC;
  const frameBytes = HEADER_BYTES.frame + pageBytes;
  const chunkBytes = Math.ceil(CHUNK_BYTES / frameBytes) * frameBytes;
  let sum = checksum([0, 0], header.subarray(0, 24), isLittleEndian);

  for (let position = HEADER_BYTES.log; position < LOG_LIMIT_BYTES; position += chunkBytes) {
    signal.throwIfAborted();
    const chunk = await bytesAt(log, position, chunkBytes);
    for (let at = 0; at < chunkBytes; at += frameBytes) {
      const frame = chunk.subarray(at, at + frameBytes);
      if (frame.length < frameBytes || !frame.subarray(8, 16).equals(header.subarray(16, 24))) return committed;
      sum = checksum(sum, frame.subarray(0, 8), isLittleEndian);
      sum = checksum(sum, frame.subarray(HEADER_BYTES.frame), isLittleEndian);
      if (sum[0] !== frame.readUInt32BE(16) || sum[1] !== frame.readUInt32BE(20)) return committed;
      pending.set(frame.readUInt32BE(0), position + at + HEADER_BYTES.frame);
      // Only the last frame of a transaction gives the size of the database.
      if (frame.readUInt32BE(4) === 0) continue;
      for (const [page, content] of pending) committed.set(page, content);
      pending.clear();
    }
  }
  throw new Error('its log is too long');
}

type Checksum = readonly [number, number];

function checksum([first, second]: Checksum, bytes: Buffer, isLittleEndian: boolean): Checksum {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at < bytes.length; at += 8) {
    first = (first + words.getUint32(at, isLittleEndian) + second) >>> 0;
    second = (second + words.getUint32(at + 4, isLittleEndian) + first) >>> 0;
  }
  return [first, second];
}

/** `null` for anything but a regular file, so that no link, fifo or device is opened. */
async function openPlain(name: string): Promise<FileHandle | null> {
  await using pinned = await pin(name);
  return pinned?.status.isFile() ? await open(pinned.path) : null;
}

async function bytesAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}

/** Whether a file in a pinned directory begins like a SQLite database. */
export async function isSqlite(name: string): Promise<boolean> {
  await using file = await openPlain(name);
  return file !== null && (await bytesAt(file, 0, SQLITE_HEADER.length)).toString('latin1') === SQLITE_HEADER;
}
