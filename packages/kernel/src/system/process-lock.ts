import { DatabaseSync } from 'node:sqlite';

export type LockAttempt =
  | { readonly kind: 'held'; release(): void }
  | { readonly kind: 'elsewhere' }
  | { readonly kind: 'failed'; readonly because: string };

/**
 * Locks a file for as long as this process lives, with SQLite's exclusive lock on a dedicated file that is opened once.
 * The kernel releases the lock when the process exits for any reason. So no stale lock remains, and two starting
 * processes cannot both get it.
 */
export function holdLock(path: string): LockAttempt {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(path, { timeout: 0 });
    database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE');
    const held = database;
    return { kind: 'held', release: () => held.close() };
  } catch (error) {
    database?.close();
    const because = String(error);
    return because.includes('locked') ? { kind: 'elsewhere' } : { kind: 'failed', because };
  }
}
