import { readlinkSync, rmSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { ON_WINDOWS, resultCodeOf } from '@idunn/kernel';
import type { SourceFile } from '@idunn/kernel/state-files';
import { beside, hasSideFile, isEncrypted, isHot, isLogged, pinSource } from '@idunn/kernel/state-files';
import { pause, staysOpen, versionOf } from '../catch-bytes.ts';

/** The limits of a small table. To measure a table, SQLite stops reading at the first row beyond the limit. */
const SMALL = { rows: 10_000, bytes: 4 * 1024 * 1024 } as const;
/** The attempts to read a database between two transactions, and the pause between them. */
const ATTEMPTS = 50;
const ATTEMPT_PAUSE_MS = 10;
const BUSY_MS = 500;

interface SchemaEntry {
  readonly type: string;
  readonly name: string;
  readonly sql: string;
  /** The entry's first page. It is 0 for a view, a trigger and a virtual table. */
  readonly rootpage: number;
}

/**
 * Copies the whole schema of a database and the rows of its small tables. Returns the tables that stay empty, or `null`
 * if this SQLite cannot read or rebuild the database. Takes no lock that could delay the program's writes (I7).
 */
export async function copySmallTables(from: SourceFile, to: string, limitBytes: number): Promise<string[] | null> {
  using file = pinSource(from);
  if (file === null || from.isForeign || isEncrypted(from)) return null;
  const url = pathToFileURL(ON_WINDOWS ? file.path : readlinkSync(file.path));
  const isWal = isLogged(from);
  const tryRebuild = (parameter: string): string[] | null => {
    try {
      return rebuild(`${url.href}?${parameter}`, to, limitBytes, isWal);
    } catch (error) {
      if (resultCodeOf(error) === null) throw error;
      return null;
    }
  };

  const isQuiet = (): boolean => !hasSideFile(from, '-wal') && !isHot(beside(from, '-journal'));
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const isOpen = isWal && (await staysOpen(from));
    const versionBefore = versionOf(from);
    if (isOpen || isQuiet()) {
      // A reader's lock would block the writer of a database without a WAL. So `immutable` reads without a lock, and
      // the copy counts only if the file did not change meanwhile.
      const emptied = tryRebuild(isOpen ? 'mode=ro' : 'immutable=1');
      const isValid = isOpen || (isQuiet() && versionOf(from) === versionBefore);
      if (isValid && emptied !== null) return emptied;
      rmSync(to, { force: true });
      if (isValid) return null;
    }
    await pause(ATTEMPT_PAUSE_MS);
  }
  return null;
}

function rebuild(source: string, to: string, limitBytes: number, isWal: boolean): string[] {
  using copy = new DatabaseSync(to, { enableForeignKeyConstraints: false, timeout: BUSY_MS });
  copy.enableDefensive(false);
  copy.exec('PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA ignore_check_constraints = ON');
  copy.prepare('ATTACH ? AS live').run(source);
  copy.exec('BEGIN');

  const entries = copy
    .prepare(`SELECT * FROM live.sqlite_schema WHERE sql NOT NULL AND name NOT GLOB 'sqlite_*' ORDER BY rowid`)
    .all() as unknown as SchemaEntry[];
  const tables = entries.filter(({ type, rootpage }) => type === 'table' && rootpage !== 0);
  const emptied = largeTables(copy, tables, limitBytes);

  // A virtual table is broken if only some of its shadow tables have rows, so it starts anew.
  const shadows = queryNames(copy, `SELECT name FROM pragma_table_list WHERE schema = 'live' AND type = 'shadow'`);
  const shadowsOf = ({ name }: SchemaEntry): string[] =>
    shadows.filter((candidate) => candidate.replace(/_[^_]*$/, '') === name);
  const resetVirtualTables = entries.filter(
    (candidate) => candidate.rootpage === 0 && shadowsOf(candidate).some((name) => emptied.has(name)),
  );
  const resetShadows = new Set(resetVirtualTables.flatMap(shadowsOf));

  for (const { name, sql } of tables.filter((table) => !resetShadows.has(table.name))) {
    copy.prepare(sql).run();
    if (!emptied.has(name)) copyRows(copy, name);
  }
  for (const { sql } of [...entries.filter(({ type }) => type === 'index'), ...resetVirtualTables])
    copy.prepare(sql).run();
  if (queryNames(copy, `SELECT name FROM main.sqlite_schema WHERE name = 'sqlite_sequence'`).length > 0) {
    copy.exec('DELETE FROM main.sqlite_sequence; INSERT INTO main.sqlite_sequence SELECT * FROM live.sqlite_sequence');
  }
  for (const setting of ['user_version', 'application_id']) {
    copy.exec(`PRAGMA main.${setting} = ${Number(copy.prepare(`PRAGMA live.${setting}`).get()?.[setting])}`);
  }

  // Views, triggers and the remaining virtual tables are inserted into the schema as text, because they may name a
  // module that this SQLite lacks.
  copy.exec('PRAGMA writable_schema = ON');
  const add = copy.prepare(
    'INSERT INTO main.sqlite_schema SELECT * FROM live.sqlite_schema WHERE type = ? AND name = ?',
  );
  for (const entry of entries)
    if (entry.rootpage === 0 && !resetVirtualTables.includes(entry)) add.run(entry.type, entry.name);
  copy.exec('COMMIT');
  if (isWal) copy.exec('PRAGMA main.journal_mode = WAL');
  return [
    ...[...emptied].filter((name) => !resetShadows.has(name)),
    ...resetVirtualTables.map(({ name }) => name),
  ].toSorted();
}

/** The tables that do not fit, and those whose rows would then break a foreign key. */
function largeTables(copy: DatabaseSync, tables: readonly SchemaEntry[], limitBytes: number): ReadonlySet<string> {
  const nonEmpty = tables
    .map(({ name }) => ({ name, bytes: measureTable(copy, name) }))
    .filter(({ bytes }) => bytes > 0);
  const large = new Set<string>();
  let sum = 0;
  for (const { name, bytes } of nonEmpty.toSorted((a, b) => a.bytes - b.bytes)) {
    sum += bytes;
    if (bytes > SMALL.bytes || sum > limitBytes) large.add(name);
  }
  const foreignKeyQuery = copy.prepare(
    `SELECT 1 FROM pragma_foreign_key_list(?, 'live') WHERE "table" = ? COLLATE NOCASE`,
  );
  // The loop also visits the tables that it adds.
  for (const parent of large) for (const { name } of nonEmpty) if (foreignKeyQuery.get(name, parent)) large.add(name);
  return large;
}

/** Measures a table. `octet_length` does not read a long value. Each row counts at least one byte. */
function measureTable(copy: DatabaseSync, table: string): number {
  const sums = columnsOf(copy, table).map((column) => `ifnull(octet_length(${column}), 0)`);
  const rows = `SELECT ${sums.join(' + ')} + 1 AS size FROM live.${quoted(table)} LIMIT ${SMALL.rows + 1}`;
  const totals = copy.prepare(`SELECT count(*) AS count, total(size) AS bytes FROM (${rows})`).get();
  return Number(totals?.['count']) > SMALL.rows ? Number.MAX_SAFE_INTEGER : Number(totals?.['bytes']);
}

function copyRows(copy: DatabaseSync, table: string): void {
  const hasRowid = copy.prepare(`SELECT 1 FROM pragma_table_list(?) WHERE schema = 'live' AND NOT wr`).get(table);
  const columns = [...(hasRowid ? ['_rowid_'] : []), ...columnsOf(copy, table)].join(', ');
  copy.exec(`INSERT INTO main.${quoted(table)} (${columns}) SELECT ${columns} FROM live.${quoted(table)}`);
}

/** The quoted names of a table's columns, without the generated ones. */
const columnsOf = (copy: DatabaseSync, table: string): string[] =>
  queryNames(copy, `SELECT name FROM pragma_table_info(?, 'live')`, table).map(quoted);

function queryNames(copy: DatabaseSync, query: string, ...values: readonly string[]): string[] {
  const rows = copy.prepare(query).all(...values);
  return rows.map(({ name }) => String(name));
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
