import type { DatabaseSync } from 'node:sqlite';
import { digestBytes } from '@idunn/kernel';
import type { Catalog, Column, Constraint, Table } from '../server/catalog.ts';

export type SqliteCatalog = Omit<Catalog, 'schema'>;

type Row = Readonly<Record<string, unknown>>;
type Query = (text: string, name: unknown) => readonly Row[];

/** Comments, texts, quoted names, words, and any other single character. */
const TOKEN = /--.*|\/\*[\s\S]*?\*\/|'(?:[^']|'')*'|"(?:[^"]|"")*"|`[^`]*`|\[[^\]]*\]|[\w$\P{ASCII}]+|\S/gu;

/** The rules of https://sqlite.org/datatype3.html, in their order. SQLite ignores the rest of a type, as its length. */
const AFFINITIES = [
  [/INT/i, 'INTEGER'],
  [/CHAR|CLOB|TEXT/i, 'TEXT'],
  [/BLOB|^$/i, 'BLOB'],
  [/REAL|FLOA|DOUB/i, 'REAL'],
] as const;

/** Reads a schema in the shape that `compareCatalogs` judges. Names are in lower case, because SQLite ignores case. */
export function readSqliteCatalog(database: DatabaseSync): SqliteCatalog {
  const query: Query = (text, name) => database.prepare(text).all(String(name));
  const objects = query('SELECT type, lower(name) AS name, sql FROM sqlite_schema WHERE name NOT GLOB ?', 'sqlite_*');
  const isTable = ({ type }: Row): boolean => type === 'table' || type === 'view';
  const withDigest = ({ type, name, sql }: Row) => ({
    name: `${String(type)} ${String(name)}`,
    digest: digestBytes(tokensOf(sql).join(' ')),
  });
  return {
    tables: objects.filter(isTable).map((object) => tableOf(query, object)),
    enums: [],
    others: objects.filter(({ type }) => type !== 'table').map(withDigest),
  };
}

function tableOf(query: Query, { type, name, sql }: Row): Table {
  const identity = { name: String(name), kind: type === 'view' ? 'view' : 'table' } as const;
  const tokens = tokensOf(sql);
  try {
    const columnRows = query('SELECT *, lower(name) AS id FROM pragma_table_xinfo(?) ORDER BY pk', name);
    const names = columnRows.map(({ id }) => String(id));
    const primaryKey = columnRows.filter(({ pk }) => pk !== 0);
    const rules = [
      ...(primaryKey.length === 0 ? [] : [['primary key', ...primaryKey.map(({ id }) => String(id))]]),
      ...uniqueIndexesOf(query, name),
      ...foreignKeysOf(query, name),
      ...checksOf(tokens).map((check) => ['check', ...check]),
      ...(tokens.slice(tokens.lastIndexOf(')')).includes('strict') ? [['strict typing']] : []),
    ];
    const constraints = rules.map(([kind = '', ...words]): Constraint => {
      const columns = words.length === 0 ? names : names.filter((column) => words.includes(column));
      return { kind, name: `(${words.join(' ')})`, definition: `${kind} ${words.join(' ')}`, columns };
    });
    return { ...identity, columns: columnRows.map((column) => columnOf(column, primaryKey.length === 1)), constraints };
  } catch {
    // Only the program's SQLite has this module or function. Any change of the definition then counts as breaking.
    const definitionColumn = { name: 'definition', type: digestBytes(tokens.join(' ')), notNull: false, default: null };
    return { ...identity, columns: [definitionColumn], constraints: [] };
  }
}

function columnOf({ id, type, notnull, dflt_value: defaultSql, pk, hidden }: Row, hasSimpleKey: boolean): Column {
  // SQLite fills in a generated column, and a sole INTEGER primary key, so an insert needs no value for them.
  const isComputed = hidden !== 0 || (pk === 1 && hasSimpleKey && /^integer$/i.test(String(type)));
  return {
    name: String(id),
    type: AFFINITIES.find(([pattern]) => pattern.test(String(type)))?.[1] ?? 'NUMERIC',
    notNull: notnull === 1,
    default: isComputed ? 'computed' : /^null$/i.test(String(defaultSql)) ? null : String(defaultSql),
  };
}

/** Describes a table's unique indexes. Only its statement shows the expressions and the condition of an index. */
function uniqueIndexesOf(query: Query, table: unknown): string[][] {
  const unique = `SELECT list.name, partial, sql FROM pragma_index_list(?) AS list
    LEFT JOIN sqlite_schema USING (name) WHERE "unique" AND origin <> 'pk'`;
  return query(unique, table).map(({ name, partial, sql }) => {
    const keys = query('SELECT lower(name) AS id, lower(coll) AS coll FROM pragma_index_xinfo(?) WHERE key', name);
    const tokens = tokensOf(sql);
    if (partial === 1 || keys.some(({ id }) => id === null))
      return ['unique index', ...tokens.slice(tokens.indexOf('('))];
    return ['unique index', ...keys.flatMap(({ id, coll }) => (coll === 'binary' ? [id] : [id, coll])).map(String)];
  });
}

function foreignKeysOf(query: Query, table: unknown): string[][] {
  const parts = query(
    'SELECT id, lower("table") AS parent, lower("from") AS own FROM pragma_foreign_key_list(?)',
    table,
  );
  return [...Map.groupBy(parts, ({ id }) => id).values()].map((key) => [
    'foreign key',
    ...key.map(({ own }) => String(own)),
    `to ${String(key[0]?.['parent'])}`,
  ]);
}

/** No pragma lists the checks, so they are extracted from the table's statement. */
function checksOf(tokens: readonly string[]): string[][] {
  return tokens.flatMap((token, at) => {
    if (token !== 'check' || tokens[at + 1] !== '(') return [];
    let depth = 0;
    const rest = tokens.slice(at + 1);
    const end = rest.findIndex((next) => (depth += Number(next === '(') - Number(next === ')')) === 0);
    return [rest.slice(1, end)];
  });
}

/**
 * Splits SQL into tokens in a normal form. A tool that rebuilds a table may write the same statement with other quotes,
 * case and spaces.
 */
const tokensOf = (sql: unknown): string[] =>
  (String(sql).match(TOKEN) ?? [])
    .filter((token) => !/^(?:--|\/\*)/.test(token))
    .map((token) => (token.startsWith("'") ? token : token.replace(/^["`[]|["`\]]$/g, '').toLowerCase()));
