import { constants } from 'node:fs';
import { open } from 'node:fs/promises';

/** The first bytes of every SQLite database file, as Latin-1 (https://sqlite.org/fileformat.html). */
export const SQLITE_HEADER = 'SQLite format 3\0';

/** The usual names of a SQLite database. */
export const DATABASE_NAME = /\.(?:db3?|sqlite3?)$/;

/**
 * A program may have put a symlink or a fifo at the path. These flags neither follow the link nor block on the fifo.
 */
const OPEN_AS_IS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** Whether the file begins with SQLite's header. Returns `false` if the file cannot be read. */
export async function hasSqliteHeader(path: string): Promise<boolean> {
  await using file = await open(path, OPEN_AS_IS).catch(() => null);
  const head = await file?.read(Buffer.alloc(SQLITE_HEADER.length)).catch(() => null);
  return head?.buffer.toString('latin1') === SQLITE_HEADER;
}
