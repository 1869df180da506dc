/** Tries of one read. Each fails only when it meets a commit; a writer that died in one fails them all. */
const TRIES = 100;
const SQLITE_READONLY_RECOVERY = 264;

/**
 * Repeats a read that met the header of the WAL index half written. A connection that may write reads the header again
 * under the write lock. One that may only read, as a candidate with its own user, is told to recover the database
 * although the commit has ended by then. `read` must have no effect.
 */
export function retryTornIndex<T>(read: () => T): T {
  for (let tried = 1; ; tried += 1) {
    try {
      return read();
    } catch (error) {
      if (tried === TRIES || !isTornIndex(error)) throw error;
    }
  }
}

/** As node:sqlite says it, and as better-sqlite3 does. */
function isTornIndex(error: unknown): boolean {
  const { errcode, code } = Object(error) as { errcode?: unknown; code?: unknown };
  return errcode === SQLITE_READONLY_RECOVERY || code === 'SQLITE_READONLY_RECOVERY';
}
