import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { digestBytes } from '@idunn/kernel';

export const goldenFile = (release: string, name: string): string =>
  join(import.meta.dirname, '../../golden', release, name);

/** The stores of the golden service `notes`. */
export const NOTES_STORES = [
  { id: 'db', kind: 'sqlite', path: 'notes.db' },
  { id: 'uploads', kind: 'files', path: 'uploads' },
] as const;

/** The rows and the files in a state root of `notes`. */
export function notesIn(root: string) {
  using database = new DatabaseSync(join(root, 'notes.db'));
  const rows = database.prepare('SELECT id FROM notes ORDER BY rowid').all();
  const names = readdirSync(join(root, 'uploads')).toSorted();
  return {
    rows: rows.map((row) => row['id']),
    files: names.map((name) => [name, readFileSync(join(root, 'uploads', name), 'utf8')]),
  };
}

/** What `notesIn` answers after a request for each of `names`. */
export const notesAfter = (...names: readonly string[]) => ({
  rows: names,
  files: names.map((name) => [name, `the ${name} upload`]),
});

/** Each file's name and digest. */
export const digestsIn = (directory: string) =>
  readdirSync(directory)
    .toSorted()
    .map((name) => [name, digestBytes(readFileSync(join(directory, name)))]);
