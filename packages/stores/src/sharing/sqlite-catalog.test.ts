import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { compareCatalogs } from '../server/compare.ts';
import { readSqliteCatalog } from './sqlite-catalog.ts';

const COLUMNS = 'id INTEGER PRIMARY KEY, title varchar(20) NOT NULL, note TEXT, pages INT CHECK (pages >= 0)';
const rebuilt = (columns: string, options = ''): string =>
  `CREATE TABLE next (${columns}) ${options}; DROP TABLE book; ALTER TABLE next RENAME TO book`;

function breaksOf(migration: string): readonly string[] {
  using database = new DatabaseSync(':memory:');
  database.exec(`CREATE TABLE book (${COLUMNS}); CREATE VIRTUAL TABLE words USING fts5(text)`);
  const before = readSqliteCatalog(database);
  database.exec(migration);
  return compareCatalogs(before, readSqliteCatalog(database)).breaks;
}

const COMPATIBLE = [
  'ALTER TABLE book ADD COLUMN isbn TEXT',
  "ALTER TABLE book ADD COLUMN state TEXT NOT NULL DEFAULT 'new' CHECK (state <> 'title')",
  'ALTER TABLE book ADD COLUMN next_id INT REFERENCES book (id); CREATE UNIQUE INDEX once ON book (next_id)',
  'CREATE INDEX by_title ON book (title); CREATE TABLE author (name TEXT NOT NULL UNIQUE); ANALYZE',
  rebuilt('"id" integer PRIMARY KEY, "Title" varchar(99) NOT NULL, note text, pages int check("pages">=0)'),
  rebuilt(`${COLUMNS} /* CHECK (note) */, size INT NOT NULL AS (pages * 2)`),
];

const BREAKING: readonly (readonly [string, RegExp])[] = [
  ['ALTER TABLE book DROP COLUMN note', /book.note is gone/],
  ['ALTER TABLE book RENAME TO volume', /the table book is gone/],
  ['DROP TABLE words', /the table words is gone/],
  [rebuilt(`${COLUMNS}, isbn TEXT NOT NULL DEFAULT NULL`), /NOT NULL and has no default/],
  [rebuilt(COLUMNS.replace('note TEXT', 'note TEXT NOT NULL')), /no longer allows NULL/],
  [rebuilt(COLUMNS.replace('note TEXT', 'note INT')), /from TEXT to INTEGER/],
  [rebuilt(COLUMNS.replace('>= 0', '>= (1)')), /new check/],
  [rebuilt(COLUMNS.replace('note TEXT', 'note TEXT REFERENCES book (id)')), /new foreign key/],
  [rebuilt(`${COLUMNS}, UNIQUE (title, note)`), /new unique index/],
  ['CREATE UNIQUE INDEX once ON book (lower(title)) WHERE pages > 1', /new unique index/],
  [rebuilt(COLUMNS.replace('varchar(20)', 'TEXT'), 'STRICT'), /new strict typing/],
];

test('an old build survives what only adds, also if the table is rebuilt for it', () => {
  for (const migration of COMPATIBLE) assert.deepEqual(breaksOf(migration), [], migration);
});

test('a change that could fail a statement of the old build is named', () => {
  for (const [migration, reason] of BREAKING) assert.match(breaksOf(migration).join(), reason, migration);
});
