import { createCipheriv } from 'node:crypto';
import { DatabaseSync } from 'node:sqlite';

/** Edits the schema's text, for what a program's SQLite knows and ours does not. */
const renamed = (from: string, to: string): string =>
  `PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '${from}', '${to}')`;

/** Databases that their programs find healthy, and Idunn's SQLite does not. */
export const PECULIAR: Readonly<Record<string, string>> = {
  'an index on its own lower()': `CREATE TABLE a (name); CREATE UNIQUE INDEX by_name ON a (lower(name));
    INSERT INTO a VALUES ('Élodie')`,
  'a CHECK with its own lower()': `CREATE TABLE a (name, key CHECK (key = lower(name)));
    INSERT INTO a VALUES ('Élodie', 'élodie')`,
  'a generated column with its own function': `CREATE TABLE a (name, slug AS (slug(name)) NOT NULL);
    CREATE INDEX by_slug ON a (slug); INSERT INTO a VALUES ('A b')`,
  'its own collation': `CREATE TABLE a (name TEXT COLLATE NOCASE PRIMARY KEY, b UNIQUE) WITHOUT ROWID /* (small) */;
    INSERT INTO a VALUES ('a', NULL), ('B', 2); ${renamed('NOCASE', 'de_DE')}`,
  'an FTS4 index that lags': `CREATE TABLE a (text); CREATE VIRTUAL TABLE words USING fts4 (content=a, text);
    INSERT INTO a VALUES ('not indexed yet')`,
  'a trigram index of another version': `CREATE VIRTUAL TABLE words USING fts5 (text, tokenize = trigram);
    INSERT INTO words VALUES ('before and after'); UPDATE words_content SET c0 = 'before' || char(0) || 'and after'`,
  'its own tokenizer': `CREATE VIRTUAL TABLE words USING fts5 (text, tokenize = porter);
    INSERT INTO words VALUES ('some text'); ${renamed('porter', 'jieba')}`,
  'its own module': `CREATE VIRTUAL TABLE places USING rtree (id, x, y); INSERT INTO places VALUES (1, 2, 3);
    ${renamed('USING rtree', 'USING vec0')}`,
  'syntax of its own SQLite': `CREATE TABLE a (b); ${renamed('(b)', '(b) RANDOM ROWID')}`,
};

/** Runs statements as a program that has its own functions. */
export function asProgram(file: string, statements: string): void {
  using database = new DatabaseSync(file, { defensive: false, timeout: 10_000 });
  database.exec('PRAGMA synchronous = OFF');
  for (const name of ['lower', 'slug']) {
    database.function(name, { deterministic: true }, (text) => String(text).toLowerCase());
  }
  database.exec(statements);
}

/** Bytes as a cipher leaves them, the same each time. */
export const cipherText = (bytes: number, seed = 0): Buffer =>
  createCipheriv('aes-128-ctr', Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(bytes));
