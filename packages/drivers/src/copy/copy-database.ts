import { backup, type DatabaseSync } from 'node:sqlite';
import { resultCodeOf } from '@idunn/kernel';
import { openDatabase } from '../no-follow.ts';
import { catchLogged, catchRolledBack, isLogged } from './catch-bytes.ts';
import type { SourceFile } from './source-file.ts';

/** All pages in one step: one read transaction, hence one moment of the database. */
const ALL_PAGES = 2_147_483_647;
/** How long a WAL database that recovers is waited for, in milliseconds. */
const PATIENCE_MS = 5_000;
/** Who holds a database for itself (`locking_mode=EXCLUSIVE`) never lets it go: it shows soon. */
const PATIENCE_FOR_READING_MS = 500;

/** Connections stay open until this process is killed: closing the last one would checkpoint. */
const held: DatabaseSync[] = [];

/**
 * Copies a SQLite database at one moment, while its program writes, without a lock that could make a write wait or fail
 * (I7): a WAL database in a read transaction; one in rollback mode, or one that its program holds for itself alone, by
 * its bytes, caught while nobody changes them. The lease row that a copy carries names nobody before anything opens it.
 */
export async function copyDatabase(from: SourceFile, to: string): Promise<void> {
  if (!isLogged(from)) await catchRolledBack(from, to);
  else if (from.isForeign || !(await backUp(from.name, to))) await catchLogged(from, to);
  disown(to);
}

/** False when its program lets nobody else read it. */
async function backUp(from: string, to: string): Promise<boolean> {
  const database = openDatabase(from, PATIENCE_FOR_READING_MS);
  held.push(database);
  database.exec('PRAGMA query_only = ON; PRAGMA wal_autocheckpoint = 0;');
  if (!isReadable(database)) return false;
  database.exec(`PRAGMA busy_timeout = ${PATIENCE_MS}`);
  await backup(database, to, { rate: ALL_PAGES });
  return true;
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

/** A row that came with the copy names nobody and belongs to another state. */
function disown(copy: string): void {
  const database = openDatabase(copy, PATIENCE_MS);
  try {
    const tables = database.prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'idunn_lease'").all();
    if (tables.length === 0) return;
    database.exec("UPDATE idunn_lease SET state_id = 'copy of ' || state_id, activation = NULL, release = NULL");
  } finally {
    database.close();
  }
}
