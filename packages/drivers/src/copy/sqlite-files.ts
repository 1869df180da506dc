import { closeSync, lstatSync, openSync, readSync, type Stats } from 'node:fs';
import { basename } from 'node:path';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import { JOURNAL_MAGIC, SIDE_FILES } from '../no-follow.ts';
import { beside, pinSource, type SourceFile } from './source-file.ts';

/* What a file is to SQLite, told by its bytes alone: opening it with SQLite could make or delete files beside it. */

const DATABASE_MAGIC = Buffer.from(SQLITE_HEADER, 'latin1');
const LOG_MAGIC = Buffer.from('377f06', 'hex');
const INDEX_PAGE_BYTES = 32_768;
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
const isZeros = (bytes: Buffer): boolean => bytes.every((byte) => byte === 0);

/** A file of any name may be a database: its first bytes tell, or the log or journal beside an encrypted one. */
export function isDatabase(file: SourceFile): boolean {
  if (Buffer.byteLength(basename(file.name)) > NAME_LIMIT_BYTES) return false;
  const sides = (): readonly Stats[] =>
    SIDE_FILES.flatMap((side) => lstatSync(`${file.name}${side}`, { throwIfNoEntry: false }) ?? []);
  const isPlain = begins(file, DATABASE_MAGIC);
  // SQLite cannot use a file beside which a directory or a link has the name of its log.
  return (isPlain || (isEncrypted(file) && sides().length > 0)) && sides().every((side) => side.isFile());
}

/** Whether the file of that name beside a database is there and SQLite's, and not another with such a name. */
export function hasSideFile(database: SourceFile, side: (typeof SIDE_FILES)[number]): boolean {
  const file = beside(database, side);
  using pinned = pinSource(file);
  if (pinned === null) return false;
  // SQLite cuts a new index to three bytes before it fills it.
  if (side === '-shm') return pinned.status.size === 3 || pinned.status.size % INDEX_PAGE_BYTES === 0;
  const magic = side === '-wal' ? LOG_MAGIC : JOURNAL_MAGIC;
  const begin = bytesAt(file, magic.length);
  return begin !== null && (begin.equals(magic) || isZeros(begin));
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
    return new Set(sample).size >= LEAST_DISTINCT_BYTES || (index > 0 && isZeros(sample));
  });
}
