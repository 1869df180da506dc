import { existsSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { backUpDatabase, resultCodeOf } from '@idunn/kernel';
import { isEncrypted, isLogged, openDatabase, type SourceFile } from '@idunn/kernel/state-files';
import { catchLogged, catchRolledBack, staysOpen, tryLogged } from './catch-bytes.ts';
import { cloneLogged, sharesBlocks } from './clone.ts';

/** The busy timeout for a WAL database that is recovering. */
const PATIENCE_MS = 5_000;
/** A short timeout, because a program in `locking_mode=EXCLUSIVE` never releases its lock. */
const PATIENCE_FOR_READING_MS = 500;

/** How many byte copies to try on a WAL database that no process keeps open, before opening it with SQLite. */
const TRIES_BY_BYTES = 10;

/** Connections stay open until this process is killed: closing the last one locks the program out, and checkpoints. */
const openConnections: DatabaseSync[] = [];

/**
 * Takes a snapshot of a SQLite database without any lock that could delay or fail the program's writes (I7). An open
 * WAL database is copied or cloned in a read transaction; any other as bytes, while it is not changing. The copy is
 * `exact` if it was made as bytes and has no log or journal. The lease row in a store's copy has no holder.
 */
export async function copyDatabase(from: SourceFile, to: string, isStore: boolean): Promise<'exact' | 'consistent'> {
  const encrypted = isEncrypted(from);
  const isBackedUp = (await capture(from, to, encrypted)) === 'backed-up';
  const hasLog = existsSync(`${to}-wal`) || existsSync(`${to}-journal`);
  // Only its program can apply the log of an encrypted database, so that stays beside the copy.
  if (!encrypted && (hasLog || isStore)) settle(to, isStore);
  return hasLog || isBackedUp ? 'consistent' : 'exact';
}

async function capture(from: SourceFile, to: string, encrypted: boolean): Promise<'bytes' | 'backed-up'> {
  // The header of an encrypted database does not reveal its journal mode.
  if ((encrypted || !isLogged(from)) && (await catchRolledBack(from, to))) return 'bytes';
  if (!from.isForeign && !encrypted) {
    // Prefer a byte copy: opening a closed database would create a log and an index beside it.
    for (let tried = 0; tried < TRIES_BY_BYTES && !(await staysOpen(from)); tried++) {
      if (await tryLogged(from, to)) return 'bytes';
    }
    if (await backUp(from, to)) return 'backed-up';
  }
  await catchLogged(from, to);
  return 'bytes';
}

/** Copies a database in a read transaction. Returns false if the program holds an exclusive lock. */
async function backUp(from: SourceFile, to: string): Promise<boolean> {
  const mayClone = sharesBlocks(from, to);
  const database = openAnySchema(from.name, PATIENCE_FOR_READING_MS);
  openConnections.push(database);
  database.exec('PRAGMA query_only = ON; PRAGMA wal_autocheckpoint = 0;');
  if (!isReadable(database)) return false;

  database.exec(`PRAGMA busy_timeout = ${PATIENCE_MS}`);
  database.exec('BEGIN; SELECT count(*) FROM sqlite_schema');
  const isCloned = mayClone && cloneLogged(from, to);
  database.exec('COMMIT');
  if (!isCloned) await backUpDatabase(database, to);
  return true;
}

/** Opens a database whose schema may use syntax that only its program's SQLite knows. Such tables are skipped. */
export function openAnySchema(file: string, timeoutMs: number): DatabaseSync {
  const database = openDatabase(file, timeoutMs);
  database.enableDefensive(false);
  database.exec('PRAGMA writable_schema = ON');
  return database;
}

const RESULT_CODES = { busy: 5, readonly: 8, cantopen: 14 } as const;

export const isSqliteError = (error: unknown, ...names: readonly (keyof typeof RESULT_CODES)[]): boolean =>
  names.some((name) => resultCodeOf(error) === RESULT_CODES[name]);

function isReadable(database: DatabaseSync): boolean {
  try {
    database.prepare('SELECT count(*) FROM sqlite_schema').get();
    return true;
  } catch (error) {
    if (isSqliteError(error, 'busy')) return false;
    throw error;
  }
}

/** Lets SQLite apply the log or journal of a copy. With `disowns`, also marks the lease row as belonging to a copy. */
export function settle(copy: string, disowns: boolean): void {
  using database = openAnySchema(copy, PATIENCE_MS);
  const tables = database.prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'idunn_lease'").all();
  if (!disowns || tables.length === 0) return;
  database.exec("UPDATE idunn_lease SET state_id = 'copy of ' || state_id, activation = NULL, release = NULL");
}
