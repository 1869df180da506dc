import type { DatabaseSync } from 'node:sqlite';
import { resultCodeOf } from '../store/sqlite/faults.ts';

/**
 * Only `damaged` may cause a refusal: the file's pages, trees or records are broken for every SQLite. `doubtful` is a
 * finding that may depend on the program's own functions, collations, modules, key or version of SQLite.
 */
export type DatabaseVerdict =
  | { readonly kind: 'sound' }
  | { readonly kind: 'damaged'; readonly because: string }
  /** `isCertain`: rows break a constraint or an index that calls no function, so the program's SQLite would agree. */
  | { readonly kind: 'doubtful'; readonly because: string; readonly isCertain?: true };

const SQLITE_ERROR = 1;
const SQLITE_READONLY = 8;
const SQLITE_TOOBIG = 18;
/** CORRUPT and NOTADB. */
const BROKEN: ReadonlySet<number | null> = new Set([11, 26]);
/** SQLite checks the pages first, and begins its report on them with this line. */
const OF_THE_PAGES = /^\*\*\* in database \w+ \*\*\*\s*/;
/** SQLite's message for a record that it cannot read. A virtual table may report the same about its own index. */
const OF_A_RECORD = 'database disk image is malformed';
/** No version of SQLite accepts a truncated statement, or one with a control character between its tokens. */
const OF_A_BROKEN_TEXT = /^malformed database schema .* - (?:incomplete input|unrecognized token: "\p{Cc})/su;
const BROKEN_TEXT = `SELECT name FROM sqlite_schema
  WHERE instr(sql, char(0)) OR (sql IS NOT NULL AND sql != '' AND sql NOT LIKE 'CREATE%')`;
/** A finding on a row ends with the name of an index, a table, or a table and its column. */
const OF_A_ROW = / (?:in|from) (?:index )?(.+)$/s;
const STATEMENTS_OF = `SELECT sql FROM sqlite_schema AS one WHERE EXISTS (SELECT 1 FROM sqlite_schema
  WHERE rootpage > 0 AND instr(?1 || '.', name || '.') = 1 AND one.name IN (name, tbl_name))`;
/** A program can override these operators, like any function. */
const REPLACEABLE = /\b(?:COLLATE|LIKE|GLOB|REGEXP|MATCH)\b|->/i;
/** The limit is high because, under `PLAIN_SCHEMA`, each index may produce a finding that is not damage. */
const FINDINGS_LIMIT = 10_000;
/** The plain tables get many columns, because SQLite checks a record's header only up to its table's last column. */
const COLUMNS = Array.from({ length: 64 }, (_, index) => `c${index}`).join();

/**
 * Rewrites the schema so that the same trees hold plain tables and indexes: no expression, collation, constraint or
 * virtual table is left. `index_info` has rows for a table only if it is WITHOUT ROWID.
 */
const PLAIN_SCHEMA = `
  DELETE FROM sqlite_schema WHERE coalesce(rootpage, 0) = 0;
  UPDATE sqlite_schema SET sql = CASE
    WHEN type = 'index' THEN format('CREATE INDEX "%w" ON "%w" (c0)', name, tbl_name)
    WHEN EXISTS (SELECT 1 FROM pragma_index_info(sqlite_schema.name)) OR sql LIKE '%) WITHOUT ROWID'
      THEN format('CREATE TABLE "%w" (${COLUMNS}, PRIMARY KEY (c0)) WITHOUT ROWID', name)
    ELSE format('CREATE TABLE "%w" (${COLUMNS})', name) END`;

/**
 * Checks a program's database without changing it. No process may be writing to it. `quick` does not compare indexes
 * with rows.
 */
export function verdictOn(database: DatabaseSync, depth: 'full' | 'quick'): DatabaseVerdict {
  const check = depth === 'full' ? 'integrity_check' : 'quick_check';
  let because: string;
  let isBroken = false;
  let hasRun = true;
  try {
    because = String(database.prepare(`PRAGMA ${check}(1)`).get()?.[check]);
    if (because === 'ok') return { kind: 'sound' };
    if (OF_THE_PAGES.test(because)) return { kind: 'damaged', because: damageIn(because) ?? because };
    isBroken = because === OF_A_RECORD;
  } catch (error) {
    if (!isOfTheContent(error)) throw error;
    [because, isBroken, hasRun] = [error.message, BROKEN.has(resultCodeOf(error)), false];
  }
  const damage = OF_A_BROKEN_TEXT.test(because) ? because : damageOfStructure(database, isBroken ? because : null);
  if (damage !== null) return { kind: 'damaged', because: damage };
  return { kind: 'doubtful', because, ...(hasRun && isCertain(database, because) && { isCertain: true }) };
}

function isCertain(database: DatabaseSync, finding: string): boolean {
  const statements = database.prepare(STATEMENTS_OF).all(OF_A_ROW.exec(finding)?.[1] ?? '');
  const text = statements.map(({ sql }) => String(sql)).join('\n');
  const isFunction = database.prepare('SELECT 1 FROM pragma_function_list WHERE name = lower(?)');
  const calls = [...text.matchAll(/(\w+)["`\]]?\s*\(/g)].some(([, name = '']) => isFunction.get(name) !== undefined);
  return statements.length > 0 && !calls && !REPLACEABLE.test(text);
}

/**
 * SQLite's check stops at its first finding, or cannot begin. So repeat it on a plain schema, in a transaction that is
 * rolled back. A read-only database allows no such transaction, so the result is then `ifReadOnly`.
 */
function damageOfStructure(database: DatabaseSync, ifReadOnly: string | null): string | null {
  database.enableDefensive(false);
  try {
    database.exec('PRAGMA writable_schema = ON');
    const broken = database.prepare(BROKEN_TEXT).get();
    if (broken !== undefined) return `the schema of ${String(broken['name'])} is no SQL`;
    database.exec(`PRAGMA cache_spill = OFF; BEGIN; ${PLAIN_SCHEMA}`);
    database.exec('PRAGMA writable_schema = RESET; PRAGMA writable_schema = ON');
    for (const row of database.prepare(`PRAGMA quick_check(${FINDINGS_LIMIT})`).iterate()) {
      const damage = damageIn(String(row['quick_check']));
      if (damage !== null) return damage;
    }
    return null;
  } catch (error) {
    if (resultCodeOf(error) === SQLITE_READONLY) return ifReadOnly;
    if (!isOfTheContent(error)) throw error;
    return error.message;
  } finally {
    if (database.isTransaction) database.exec('ROLLBACK');
    database.exec('PRAGMA writable_schema = RESET');
  }
}

/** Returns the first line of a finding on the plain schema, if the finding concerns the file's structure. */
function damageIn(finding: string): string | null {
  if (OF_THE_PAGES.test(finding)) return finding.replace(OF_THE_PAGES, '').split('\n')[0] ?? finding;
  return finding === OF_A_RECORD ? finding : null;
}

/** Whether the database's content caused the error. Any other error points to the disk or a lock. */
function isOfTheContent(error: unknown): error is Error {
  const code = resultCodeOf(error);
  return code === SQLITE_ERROR || code === SQLITE_TOOBIG || BROKEN.has(code);
}
