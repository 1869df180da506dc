/** Tries of one read. Each fails only when it meets a commit; a writer that died in one fails them all. */
const TRIES = 100;
/** By number for node:sqlite, and by name for better-sqlite3. */
const TORN_INDEX: ReadonlySet<unknown> = new Set([264, 'SQLITE_READONLY_RECOVERY', 1288, 'SQLITE_READONLY_CANTINIT']);

/**
 * Repeats a read that raced a commit in the WAL index. A connection that may write resolves such a race under a lock.
 * A read-only one, as of a candidate with its own user, gets an error although the commit has ended by then:
 * `RECOVERY` if it read a half-written header, and `CANTINIT` if every read mark is newer than the header that it read
 * (`walTryBeginRead` in SQLite's `wal.c`). `read` must have no effect.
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

function isTornIndex(error: unknown): boolean {
  const { errcode, code } = Object(error) as { errcode?: unknown; code?: unknown };
  return TORN_INDEX.has(errcode) || TORN_INDEX.has(code);
}
