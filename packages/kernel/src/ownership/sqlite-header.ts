import { constants } from 'node:fs';
import { open } from 'node:fs/promises';

/** The first bytes of every SQLite database file, as Latin-1 (https://sqlite.org/fileformat.html). */
export const SQLITE_HEADER = 'SQLite format 3\0';

/** The usual names of a SQLite database. */
export const DATABASE_NAME = /\.(?:db3?|sqlite3?)$/;

/** A program may have put a link or a fifo at the path. */
const OPEN_AS_IS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** `false` also for a file that cannot be read. */
export async function hasSqliteHeader(path: string): Promise<boolean> {
  await using file = await open(path, OPEN_AS_IS).catch(() => null);
  const head = await file?.read(Buffer.alloc(SQLITE_HEADER.length)).catch(() => null);
  return head?.buffer.toString('latin1') === SQLITE_HEADER;
}
