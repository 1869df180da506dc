import { DatabaseSync } from 'node:sqlite';
import type { Versions } from '../batch.ts';
import { EMPTY_HISTORY, following, type HistoryHead, readEntry } from '../history.ts';
import { StoreFault } from '../port.ts';
import { writeFault } from './faults.ts';
import { createPrivateFile, publishFile, removeFile } from './files.ts';

/** "Idun" in ASCII. It marks the file as an Idunn store. */
const APPLICATION_ID = 0x4964756e;
/** How long to wait for a reader that is recovering the file. */
const BUSY_TIMEOUT_MS = 2_000;

/** Migrates a store to the next format. It runs inside a transaction, and must not commit or roll back. */
export type StoreMigration = (database: DatabaseSync) => void;
/**
 * The first migration leads from format 1 to 2, and so on. Only append to this list. Each format has a golden store.
 */
const MIGRATIONS: readonly StoreMigration[] = [];

/** Format 1. A new store runs the migrations too, so it cannot differ from a migrated one. */
const TABLES = `
  CREATE TABLE record (
    space TEXT NOT NULL, kind TEXT NOT NULL, id TEXT NOT NULL, generation INTEGER NOT NULL, value TEXT NOT NULL,
    PRIMARY KEY (space, kind, id)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE history (sequence INTEGER PRIMARY KEY, subject TEXT NOT NULL, entry TEXT NOT NULL) STRICT;
  CREATE INDEX history_subject ON history (subject, sequence);
  CREATE TABLE head (
    id INTEGER PRIMARY KEY CHECK (id = 1),
    catalogue INTEGER NOT NULL, journal INTEGER NOT NULL, sequence INTEGER NOT NULL, digest TEXT NOT NULL
  ) STRICT;
  PRAGMA application_id = ${APPLICATION_ID};
`;

/** The store's current versions and history head, which the next batch builds on. */
export interface StoreHead {
  readonly versions: Versions;
  readonly history: HistoryHead;
}

const EMPTY_STORE: StoreHead = { versions: { catalogue: 0, journal: 0 }, history: EMPTY_HISTORY };

/**
 * Opens the database and verifies it: SQLite's own check, our tables, and the last history entry against the head.
 * Migrates an older format and refuses a newer one. An empty file becomes a store only if `mayCreate` is set, so that a
 * lost store is not mistaken for a new one.
 */
export function openDatabase(
  file: string,
  { mayCreate, maxBytes }: { readonly mayCreate: boolean; readonly maxBytes: number },
  migrations = MIGRATIONS,
): DatabaseSync {
  const newest = migrations.length + 1;
  const database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
  try {
    const isNew = one(database, 'PRAGMA page_count') === 0;
    if (isNew && !mayCreate) {
      throw new StoreFault('store-unreadable', `The record store ${file} was here and is gone or empty.`);
    }
    const format = isNew ? 1 : requireWhole(database, file, newest);
    if (one(database, 'PRAGMA journal_mode = WAL') !== 'wal') {
      throw new StoreFault('store-unreadable', `The record store ${file} cannot be kept in WAL mode.`);
    }
    const maxPages = Math.floor(maxBytes / Number(one(database, 'PRAGMA page_size')));
    database.exec(`PRAGMA synchronous = FULL; PRAGMA trusted_schema = OFF; PRAGMA max_page_count = ${maxPages}`);
    if (isNew) migrate(database, [createTables, ...migrations], newest);
    else if (format < newest) {
      keepCopy(database, `${file}.format-${format}`, format);
      migrate(database, migrations.slice(format - 1), newest);
    }
    requireChainHead(database);
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

function createTables(database: DatabaseSync): void {
  database.exec(TABLES);
  writeHead(database, EMPTY_STORE);
}

/** One transaction holds all steps and the number of the format: a crash leaves the old store or the new one (I6). */
function migrate(database: DatabaseSync, steps: readonly StoreMigration[], format: number): void {
  try {
    database.exec('BEGIN IMMEDIATE');
    for (const step of steps) step(database);
    database.exec(`PRAGMA user_version = ${format}; COMMIT`);
  } catch (error) {
    throw writeFault(error);
  }
}

/**
 * Writes a verified, durable copy. It replaces the copy from an earlier attempt, because the store may have changed
 * since.
 */
export function keepCopy(database: DatabaseSync, file: string, format: number): void {
  const draft = `${file}.draft`;
  try {
    removeFile(draft);
    createPrivateFile(draft);
    database.prepare('VACUUM INTO ?').run(draft);
    const copy = new DatabaseSync(draft, { readOnly: true });
    try {
      requireWhole(copy, draft, format);
      verifyChain(copy, EMPTY_HISTORY);
    } finally {
      copy.close();
    }
    removeFile(file);
    publishFile(draft, file);
  } catch (error) {
    removeFile(draft);
    throw writeFault(error);
  }
}

export function readHead(database: DatabaseSync): StoreHead {
  const row = database.prepare('SELECT catalogue, journal, sequence, digest FROM head WHERE id = 1').get();
  if (row === undefined) throw new StoreFault('store-unreadable', 'The record store has no head.');
  return {
    versions: { catalogue: Number(row['catalogue']), journal: Number(row['journal']) },
    history: { sequence: Number(row['sequence']), digest: row['digest'] as HistoryHead['digest'] },
  };
}

export function writeHead(database: DatabaseSync, { versions, history }: StoreHead): void {
  database
    .prepare('INSERT OR REPLACE INTO head (id, catalogue, journal, sequence, digest) VALUES (1, ?, ?, ?, ?)')
    .run(versions.catalogue, versions.journal, history.sequence, history.digest);
}

/** Runs SQLite's check on the whole file, and checks that it is a store of a known format. Returns the format. */
function requireWhole(database: DatabaseSync, file: string, newest: number): number {
  if (one(database, 'PRAGMA application_id') !== APPLICATION_ID) {
    throw new StoreFault('store-unreadable', `${file} is not a record store.`);
  }
  const format = Number(one(database, 'PRAGMA user_version'));
  if (format < 1 || format > newest) {
    throw new StoreFault('store-version-unknown', `The record store ${file} has version ${format}.`);
  }
  const verdict = one(database, 'PRAGMA quick_check(1)');
  if (verdict !== 'ok')
    throw new StoreFault('store-unreadable', `The record store ${file} is damaged: ${String(verdict)}.`);
  return format;
}

function requireChainHead(database: DatabaseSync): void {
  const { history } = readHead(database);
  const rows = database.prepare('SELECT sequence, entry FROM history ORDER BY sequence DESC LIMIT 1').all();
  const last = rows.map((row) => readEntry(String(row['entry']), Number(row['sequence'])))[0];
  if ((last?.sequence ?? 0) !== history.sequence || (last !== undefined && last.digest !== history.digest)) {
    throw new StoreFault('store-unreadable', 'The history does not end where the record store says.');
  }
}

/** Reads the whole chain from its first entry. Throws `StoreFault` at the first break. */
function verifyChain(database: DatabaseSync, from: HistoryHead): HistoryHead {
  let head = from;
  for (const row of database.prepare('SELECT sequence, entry FROM history ORDER BY sequence').iterate()) {
    head = following(head, readEntry(String(row['entry']), Number(row['sequence'])));
  }
  return requireEnd(database, head);
}

/** Throws `StoreFault` unless the stored head of the history equals `head`. */
export function requireEnd(database: DatabaseSync, head: HistoryHead): HistoryHead {
  const stated = readHead(database).history;
  if (head.sequence !== stated.sequence || head.digest !== stated.digest) {
    throw new StoreFault('store-unreadable', 'The history does not end where the record store says.');
  }
  return head;
}

function one(database: DatabaseSync, pragma: string): unknown {
  return Object.values(database.prepare(pragma).get() ?? {})[0];
}
