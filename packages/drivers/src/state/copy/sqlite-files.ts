import { closeSync, lstatSync, openSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import { JOURNAL_MAGIC, SIDE_FILES } from '../../system/no-follow.ts';
import { beside, pinSource, type SourceFile } from './source-file.ts';

/* What a file is to SQLite, told by its bytes alone: opening it with SQLite could make or delete files beside it. */

const DATABASE_MAGIC = Buffer.from(SQLITE_HEADER, 'latin1');
const LOG_MAGIC = Buffer.from('377f06', 'hex');
/** The version of the index's format, in the machine's byte order. */
const INDEX_MAGIC = Buffer.from(Uint32Array.of(3_007_000).buffer);
/** The side files that may hold a part of the database. An index holds none. */
export const LOGS = ['-wal', '-journal'] as const;
/** SQLite cannot use a file whose journal would have a longer name than a file system allows. */
const NAME_LIMIT_BYTES = 255 - '-journal'.length;
/** Encryption is looked for in so many samples, one every `stepBytes`. The first 128 bytes may be left plain. */
const SAMPLES = { count: 16, stepBytes: 4_096, fromByte: 128, bytes: 384 } as const;
/** Of 384 random bytes about 199 differ, and never so few. */
const LEAST_DISTINCT_BYTES = 150;

/** `null` when the file is not there. What lies past its end reads as zeros. */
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

/** A file of any name may be a database: its first bytes tell, or the log or journal beside an encrypted one. */
export function isDatabase(file: SourceFile): boolean {
  if (Buffer.byteLength(basename(file.name)) > NAME_LIMIT_BYTES) return false;
  const statusOf = (side: string) => lstatSync(`${file.name}${side}`, { throwIfNoEntry: false });
  const hasLog = (): boolean => LOGS.some((side) => statusOf(side) !== undefined);
  if (!begins(file, DATABASE_MAGIC) && !(isEncrypted(file) && hasLog())) return false;
  // SQLite cannot use a file beside which a directory or a link has the name of its log.
  return SIDE_FILES.every((side) => statusOf(side)?.isFile() !== false);
}

/** Whether the file of that name beside a database is there, and empty or begins as SQLite's do while they count. */
export function hasSideFile(database: SourceFile, side: (typeof SIDE_FILES)[number]): boolean {
  const file = beside(database, side);
  using pinned = pinSource(file);
  if (pinned === null) return false;
  // SQLite cuts a new index to three bytes before it fills it.
  if (pinned.status.size === 0 || (side === '-shm' && pinned.status.size === 3)) return true;
  return begins(file, { '-wal': LOG_MAGIC, '-shm': INDEX_MAGIC, '-journal': JOURNAL_MAGIC }[side]);
}

/** Whether the header of a plain database says that it is in WAL mode. */
export const isLogged = (file: SourceFile): boolean => bytesAt(file, 1, 18)?.[0] === 2;

/** Its pages may be under way into the database; its first bytes are zeroed or gone after the commit. */
export const isHot = (journal: SourceFile): boolean => begins(journal, JOURNAL_MAGIC);

/**
 * SQLCipher and its kin write whole pages of random bytes. A plain database whose header was overwritten still has
 * the pages of its first tables, which are mostly empty or text.
 */
export function isEncrypted(file: SourceFile): boolean {
  const size = lstatSync(file.name, { throwIfNoEntry: false })?.size ?? 0;
  if (size === 0 || size % 512 !== 0) return false;
  // A header that is left plain says how many bytes of each page the cipher reserves.
  if (begins(file, DATABASE_MAGIC) && bytesAt(file, 1, 20)?.[0] === 0) return false;
  return Array.from({ length: SAMPLES.count }).every((_, index) => {
    const sample =
      bytesAt(file, SAMPLES.bytes, Math.max(SAMPLES.fromByte, index * SAMPLES.stepBytes)) ?? Buffer.alloc(0);
    // Later pages may be set aside and not written yet. The first table's never is.
    const mayBeBlank = index > 1 || index * SAMPLES.stepBytes >= size;
    return new Set(sample).size >= LEAST_DISTINCT_BYTES || (mayBeBlank && isZeros(sample));
  });
}
