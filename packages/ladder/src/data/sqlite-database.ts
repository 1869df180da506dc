import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { DatabaseSync } from 'node:sqlite';
import { backUpDatabase, verdictOn } from '@idunn/kernel';
import type { Watermark } from './watermark.ts';

/** The tables that give the watermark. */
export interface SqliteWatermark {
  /** The column that moves with every write: a whole number, or a UTC instant as text. */
  readonly mark?: { readonly table: string; readonly column: string };
  /** Tables whose rows are counted. */
  readonly count: readonly string[];
}

/** How long one statement waits for another connection. */
export const BUSY_TIMEOUT_MS = 5_000;

/** Opens an existing database read-only. */
export function reading<T>(file: string, read: (database: DatabaseSync) => T): T {
  const database = new DatabaseSync(file, { readOnly: true, timeout: BUSY_TIMEOUT_MS });
  try {
    return read(database);
  } finally {
    database.close();
  }
}

/** Copies a whole database. An existing destination is replaced in one transaction. */
export async function copyDatabase(from: string, to: string): Promise<void> {
  const source = new DatabaseSync(from, { readOnly: true, timeout: BUSY_TIMEOUT_MS });
  try {
    await backUpDatabase(source, to);
  } finally {
    source.close();
  }
}

/**
 * Replaces one database's content with another's, in one transaction. SQLite cannot change the page size in WAL mode,
 * so in that case the destination leaves WAL mode and re-enters it afterwards.
 */
export async function replaceDatabase(from: string, to: string): Promise<void> {
  const pragma = (file: string, name: string): unknown =>
    reading(file, (database) => database.prepare(`PRAGMA ${name}`).get()?.[name]);
  const destinationExists = existsSync(to);
  const mustLeaveWal =
    destinationExists && pragma(to, 'journal_mode') === 'wal' && pragma(to, 'page_size') !== pragma(from, 'page_size');
  if (mustLeaveWal) setJournal(to, 'DELETE');
  try {
    if (destinationExists) requireUnlocked(to);
    await copyDatabase(from, to);
  } finally {
    if (mustLeaveWal) setJournal(to, 'WAL');
  }
}

/** Throws if another connection holds a lock, because the copy would wait for it without a limit. */
function requireUnlocked(file: string): void {
  const database = new DatabaseSync(file);
  try {
    database.exec('BEGIN EXCLUSIVE; ROLLBACK');
  } finally {
    database.close();
  }
}

function setJournal(file: string, mode: 'DELETE' | 'WAL'): void {
  const database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
  try {
    database.exec(`PRAGMA journal_mode = ${mode}`);
  } finally {
    database.close();
  }
}

/** Describes structural damage to the file, or returns `null`. Throws if the file is not a database. */
export function damageOf(database: DatabaseSync): string | null {
  database.exec('PRAGMA schema_version');
  const verdict = verdictOn(database, 'quick');
  return verdict.kind === 'damaged' ? verdict.because : null;
}

/** Reads the watermark from the tables that the application names. */
export function watermarkOf(database: DatabaseSync, { mark, count }: SqliteWatermark): Watermark {
  const selectValue = (statement: string): unknown => database.prepare(statement).get()?.['value'];
  const newest =
    mark && selectValue(`SELECT CAST(max(${quoted(mark.column)}) AS TEXT) AS value FROM ${quoted(mark.table)}`);
  const counts = count.map(
    (table) => [table, Number(selectValue(`SELECT count(*) AS value FROM ${quoted(table)}`))] as const,
  );
  return { mark: typeof newest === 'string' ? newest : null, magnitude: Object.fromEntries(counts) };
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/** Removes a database of ours with its side files. */
export async function discard(database: string): Promise<void> {
  for (const suffix of ['', '-wal', '-shm', '-journal']) await rm(`${database}${suffix}`, { force: true });
}

/**
 * The message of an error. SQLite reports "not an error" if another connection holds the database when a backup begins,
 * so that text is replaced.
 */
export const messageOf = (error: unknown): string => {
  const message = error instanceof Error ? error.message : String(error);
  return message === 'not an error' ? 'another connection holds it' : message;
};
