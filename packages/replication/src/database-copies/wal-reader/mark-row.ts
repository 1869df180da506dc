import type { DatabaseSync } from 'node:sqlite';
import type { Digest } from '@idunn/kernel';
import type { Mark } from '@idunn/region';

/** Not STRICT: the program's own SQLite must be able to read the schema, however old it is. */
const CREATE = `CREATE TABLE IF NOT EXISTS idunn_mark (
  id INTEGER PRIMARY KEY CHECK (id = 1), stamp INTEGER NOT NULL, marker TEXT, release TEXT NOT NULL)`;

export function readMarkRow(database: DatabaseSync): Mark | null {
  const table = database.prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'idunn_mark'").get();
  const row = table && database.prepare('SELECT stamp, marker, release FROM idunn_mark WHERE id = 1').get();
  if (row === undefined) return null;
  return { stamp: row['stamp'] as number, marker: row['marker'] as string | null, release: row['release'] as Digest };
}

export const isSameMark = (a: Mark, b: Mark | null): boolean =>
  a.stamp === b?.stamp && a.marker === b.marker && a.release === b.release;

/** Durable on return. Closing the connection rolls back a failed transaction. */
export function writeMarkRow(database: DatabaseSync, mark: Mark): void {
  if (isSameMark(mark, readMarkRow(database))) return;
  database.exec(`PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 0; BEGIN IMMEDIATE; ${CREATE}`);
  database.prepare('INSERT OR REPLACE INTO idunn_mark VALUES (1, ?, ?, ?)').run(mark.stamp, mark.marker, mark.release);
  database.exec('COMMIT');
}
