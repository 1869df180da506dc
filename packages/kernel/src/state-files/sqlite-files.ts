import { closeSync, lstatSync, openSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import { SQLITE_HEADER } from '../ownership/sqlite-header.ts';
import { JOURNAL_MAGIC, SIDE_FILES } from './no-follow.ts';
import { beside, pinSource, type SourceFile } from './source-file.ts';

/* Recognizes SQLite's files by their bytes, because opening one with SQLite could create or delete side files. */

const DATABASE_MAGIC = Buffer.from(SQLITE_HEADER, 'latin1');
const LOG_MAGIC = Buffer.from('377f06', 'hex');
/** The WAL index's format version, in native byte order. */
const INDEX_MAGIC = Buffer.from(Uint32Array.of(3_007_000).buffer);
/** The side files that may hold data of the database. The `-shm` index holds none. */
export const LOGS = ['-wal', '-journal'] as const;
/** SQLite cannot use a file whose journal would have a longer name than a file system allows. */
const NAME_LIMIT_BYTES = 255 - '-journal'.length;
/**
 * The samples used to detect encryption: `count` of them, one every `stepBytes`. The first 128 bytes may be plain text.
 */
const SAMPLES = { count: 16, stepBytes: 4_096, fromByte: 128, bytes: 384 } as const;
/** 384 random bytes have about 199 distinct values, and practically never this few. */
const LEAST_DISTINCT_BYTES = 150;

/** Returns `null` if the file is missing. Bytes past its end read as zeros. */
export function bytesAt(from: SourceFile, length: number, position = 0): Buffer | null {
  using file = pinSource(from);
  if (file === null) return null;
  const descriptor = openSync(file.path, 'r');
  try {
    const bytes = Buffer.alloc(length);
    readSync(descriptor, bytes, 0, length, position);
    return bytes;
  } finally {
    closeSync(descriptor);
  }
}

const begins = (file: SourceFile, magic: Buffer): boolean => bytesAt(file, magic.length)?.equals(magic) === true;
export const isZeros = (bytes: Buffer | null): boolean => bytes?.every((byte) => byte === 0) === true;

/** Detects a database of any name by its header or, if it is encrypted, by a log or journal beside it. */
export function isDatabase(file: SourceFile): boolean {
  if (Buffer.byteLength(basename(file.name)) > NAME_LIMIT_BYTES) return false;
  const statusOf = (side: string) => lstatSync(`${file.name}${side}`, { throwIfNoEntry: false });
  const hasLog = (): boolean => LOGS.some((side) => statusOf(side) !== undefined);
  if (!begins(file, DATABASE_MAGIC) && !(isEncrypted(file) && hasLog())) return false;
  // SQLite cannot use a database if a directory or link has the name of one of its side files.
  return SIDE_FILES.every((side) => statusOf(side)?.isFile() !== false);
}

/** Whether a database's side file exists, and is empty or starts with SQLite's magic number. */
export function hasSideFile(database: SourceFile, side: (typeof SIDE_FILES)[number]): boolean {
  const file = beside(database, side);
  using pinned = pinSource(file);
  if (pinned === null) return false;
  // SQLite truncates a new index to three bytes before filling it.
  if (pinned.status.size === 0 || (side === '-shm' && pinned.status.size === 3)) return true;
  return begins(file, { '-wal': LOG_MAGIC, '-shm': INDEX_MAGIC, '-journal': JOURNAL_MAGIC }[side]);
}

/** Whether the header of a plain database says that it is in WAL mode. */
export const isLogged = (file: SourceFile): boolean => bytesAt(file, 1, 18)?.[0] === 2;

/** Whether a journal is hot, so that the database may be half written. A commit zeroes or deletes its header. */
export const isHot = (journal: SourceFile): boolean => begins(journal, JOURNAL_MAGIC);

/**
 * Whether the file seems to be an encrypted database. SQLCipher and similar tools write pages that look random. A plain
 * database does not, even if its header was overwritten: its first pages are mostly zeros or text.
 */
export function isEncrypted(file: SourceFile): boolean {
  const size = lstatSync(file.name, { throwIfNoEntry: false })?.size ?? 0;
  if (size === 0 || size % 512 !== 0) return false;
  // An unencrypted header says how many bytes of each page are reserved. A cipher always reserves some.
  if (begins(file, DATABASE_MAGIC) && bytesAt(file, 1, 20)?.[0] === 0) return false;
  return Array.from({ length: SAMPLES.count }).every((_, index) => {
    const sample =
      bytesAt(file, SAMPLES.bytes, Math.max(SAMPLES.fromByte, index * SAMPLES.stepBytes)) ?? Buffer.alloc(0);
    // Later pages may be allocated but unwritten. The first table's page is always written.
    const mayBeBlank = index > 1 || index * SAMPLES.stepBytes >= size;
    return new Set(sample).size >= LEAST_DISTINCT_BYTES || (mayBeBlank && isZeros(sample));
  });
}
