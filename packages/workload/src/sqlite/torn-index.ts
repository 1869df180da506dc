/**
 * The limit on attempts for one read. An attempt fails only if it races a commit, but a writer that died mid-commit
 * fails them all.
 */
const TRIES = 100;
/** The errors of a read that raced a commit. node:sqlite reports them by number, and better-sqlite3 by name. */
const TORN_INDEX: ReadonlySet<unknown> = new Set([264, 'SQLITE_READONLY_RECOVERY', 1288, 'SQLITE_READONLY_CANTINIT']);

/**
 * Retries a read that raced a commit in the WAL index. A writable connection resolves such a race under a lock. A
 * read-only one, such as that of a candidate with its own user, gets an error even though the commit has finished. It
 * gets `RECOVERY` if it read a half-written header, and `CANTINIT` if every read mark is newer than that header
 * (`walTryBeginRead` in SQLite's `wal.c`). `read` must have no side effects.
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
