import { DatabaseSync } from 'node:sqlite';
import { StoreFault } from '../port.ts';
import { isBusy } from './faults.ts';
import { createPrivateFile } from './files.ts';

/** The holder of a store's lock, for the error message that other processes get. */
export interface LockHolder {
  readonly pid: number;
  /** ISO 8601. */
  readonly since: string;
}

/** Makes this process the store's only daemon, until `release` or until the process exits for any reason. */
export interface StoreLock {
  /** Whether a store existed under this lock before. If it is missing now, it was lost (F28). */
  readonly storeWasHere: boolean;
  /** Records that the store now exists. */
  rememberStore(): void;
  release(): void;
}

/**
 * Locks a store by holding a reserved write transaction on a small separate database. The kernel releases it when the
 * process exits. The holder's name is committed first, so that others can read it during that transaction. Nothing else
 * may open this file: closing any descriptor of it would release the lock. Throws `StoreFault` `store-locked`.
 */
export function takeLock(file: string, holder: LockHolder): StoreLock {
  createPrivateFile(file);
  const database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
  const committed = (statement: string, ...values: (number | string)[]): void => {
    database.prepare(statement).run(...values);
    database.exec('COMMIT');
    database.exec('BEGIN IMMEDIATE');
    // Another process may have taken and released the lock between the two transactions.
    const { pid, since } = holderOf(database) ?? {};
    if (pid !== holder.pid || since !== holder.since) throw locked(database);
  };
  const faultOf = (error: unknown): unknown => (isBusy(error) ? locked(database) : error);
  try {
    database.exec('BEGIN IMMEDIATE');
    database.exec(TABLES);
    const storeWasHere = database.prepare('SELECT 1 FROM store').get() !== undefined;
    committed('INSERT OR REPLACE INTO holder (id, pid, since) VALUES (1, ?, ?)', holder.pid, holder.since);
    return {
      storeWasHere,
      rememberStore() {
        try {
          committed('INSERT INTO store (since) VALUES (?)', holder.since);
        } catch (error) {
          throw faultOf(error);
        }
      },
      release: () => database.close(),
    };
  } catch (error) {
    const fault = faultOf(error);
    database.close();
    throw fault;
  }
}

/** How long to wait for a holder that is just exiting or just writing its name. */
const BUSY_TIMEOUT_MS = 250;

const TABLES = `
  CREATE TABLE IF NOT EXISTS holder (id INTEGER PRIMARY KEY, pid INTEGER NOT NULL, since TEXT NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS store (since TEXT NOT NULL) STRICT;
`;

function locked(database: DatabaseSync): StoreFault {
  const holder = nameOf(database);
  const by = holder === null ? 'another process' : `process ${holder.pid} since ${holder.since}`;
  return new StoreFault('store-locked', `The record store is in use by ${by}.`);
}

/** Returns the holder, or `null` if the database is too busy even to read it. */
function nameOf(database: DatabaseSync): LockHolder | null {
  try {
    return holderOf(database);
  } catch (error) {
    if (isBusy(error)) return null;
    throw error;
  }
}

function holderOf(database: DatabaseSync): LockHolder | null {
  const table = database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'holder'").get();
  if (table === undefined) return null;
  const row = database.prepare('SELECT pid, since FROM holder WHERE id = 1').get();
  return row === undefined ? null : { pid: Number(row['pid']), since: String(row['since']) };
}
