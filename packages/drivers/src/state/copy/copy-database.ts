import { existsSync } from 'node:fs';
import { backup, type DatabaseSync } from 'node:sqlite';
import { resultCodeOf } from '@idunn/kernel';
import { openDatabase } from '../../system/no-follow.ts';
import { catchLogged, catchRolledBack, staysOpen, tryLogged } from './catch-bytes.ts';
import type { SourceFile } from './source-file.ts';
import { isEncrypted, isLogged } from './sqlite-files.ts';

/** All pages in one step: one read transaction, hence one moment of the database. */
const ALL_PAGES = 2_147_483_647;
/** How long a WAL database that recovers is waited for, in milliseconds. */
const PATIENCE_MS = 5_000;
/** Who holds a database for itself (`locking_mode=EXCLUSIVE`) never lets it go: it shows soon. */
const PATIENCE_FOR_READING_MS = 500;

/** A WAL database that nobody keeps open is tried so often by its bytes, before SQLite opens it. */
const TRIES_BY_BYTES = 10;

/** Connections stay open until this process is killed: closing the last one locks the program out, and checkpoints. */
const held: DatabaseSync[] = [];

/**
 * Copies a SQLite database at one moment, while its program writes, without a lock that could make a write wait or fail
 * (I7): an open WAL database in a read transaction; any other by its bytes, caught while nobody changes them. The copy
 * is `exact` unless a log or journal had to be applied to it. The lease row in the copy of a store names nobody.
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
  // The header of an encrypted database does not tell its mode.
  if ((encrypted || !isLogged(from)) && (await catchRolledBack(from, to))) return 'bytes';
  if (!from.isForeign && !encrypted) {
    // SQLite would make a log and an index beside a database that nobody has open.
    for (let tried = 0; tried < TRIES_BY_BYTES && !(await staysOpen(from)); tried++) {
      if (await tryLogged(from, to)) return 'bytes';
    }
    if (await backUp(from.name, to)) return 'backed-up';
  }
  await catchLogged(from, to);
  return 'bytes';
}

/** False when its program lets nobody else read it. */
async function backUp(from: string, to: string): Promise<boolean> {
  const database = openAnySchema(from, PATIENCE_FOR_READING_MS);
  held.push(database);
  database.exec('PRAGMA query_only = ON; PRAGMA wal_autocheckpoint = 0;');
  if (!isReadable(database)) return false;
  database.exec(`PRAGMA busy_timeout = ${PATIENCE_MS}`);
  await backup(database, to, { rate: ALL_PAGES });
  return true;
}

/** Opens a database whose schema may use syntax that only its program's SQLite knows. Those tables are passed over. */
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

/** Has SQLite apply the log or journal of a copy. A row that came with a store then belongs to another state. */
function settle(copy: string, disowns: boolean): void {
  using database = openAnySchema(copy, PATIENCE_MS);
  const tables = database.prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'idunn_lease'").all();
  if (!disowns || tables.length === 0) return;
  database.exec("UPDATE idunn_lease SET state_id = 'copy of ' || state_id, activation = NULL, release = NULL");
}
