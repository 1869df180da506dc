import { quote } from '../connection.ts';
import { PIECE_BYTES, Pieces, SHORT_BYTES } from '../large-values.ts';
import type { RawRow } from '../raw-rows.ts';
import type { MysqlTable } from '../tables.ts';
import { stringLiteral, toBytes } from '../text.ts';
import { exactJson, jsonTypesOf, mayBeInexact } from './json.ts';
import type { DumpSource, Inexact } from './source.ts';
import { type DumpColumn, literalOf, selected } from './values.ts';

type Column = Pick<DumpColumn, 'name' | 'kind'>;

/** These storage engines show rows that are stored elsewhere. The dump skips them, because a load would double them. */
const BORROWING_ENGINES = /^(?:MRG_|FEDERATED|CONNECT|OQGRAPH|SPIDER|SPHINX)/i;
/** The server makes a temporary table for each TIMESTAMP inside JSON, so a statement with those stays short. */
const WITH_TABLES_BYTES = 16_384;
const MIB = 1_048_576;

export interface RowChoice {
  readonly where?: string;
  readonly withoutHistory?: boolean;
}

/**
 * Yields the statements that fill a table, as byte strings. It records in `source` the number of rows, and whatever a
 * load would not restore exactly.
 */
export async function* rowsOf(
  source: DumpSource,
  { name, type, engine }: Pick<MysqlTable, 'name' | 'type' | 'engine'>,
  allColumns: readonly DumpColumn[],
  { where = 'TRUE', withoutHistory = false }: RowChoice = {},
): AsyncGenerator<string> {
  if (BORROWING_ENGINES.test(engine ?? '')) return;
  await checkGenerated(source, name, allColumns);
  const columns: Column[] = allColumns.filter(({ generated }) => generated === null);
  const period = type === 'SYSTEM VERSIONED' && !withoutHistory ? periodOf(source, name, allColumns) : null;
  if (period !== null) {
    yield 'SET system_versioning_insert_history = 1';
    columns.push(period.start);
    // A current row ends at the largest TIMESTAMP, which differs between versions of the server. So only past versions
    // of a row are dumped with their end.
    const pastVersions = `FOR SYSTEM_TIME ALL WHERE ${quote(period.end.name)} < '2038-01-19' AND (${where})`;
    yield* inserts(source, name, [...columns, period.end], pastVersions);
  }
  source.rows.set(name, yield* inserts(source, name, columns, `WHERE ${where}`));
}

/** The columns that date a version of a row. `null` if a load could not write them. */
function periodOf(source: DumpSource, table: string, allColumns: readonly DumpColumn[]) {
  const column = (edge: string): Column =>
    allColumns.find(({ generated }) => generated === `ROW ${edge}`) ?? { name: `ROW_${edge}`, kind: 'text' };
  const period = { start: column('START'), end: column('END') };
  if (source.loadsHistory && period.start.kind === 'text') return period;
  const remedy = 'A history needs MariaDB 10.11 or newer, secure_timestamp = NO, and versions by TIMESTAMP.';
  source.inexact.push({ what: `the history of the table ${table}`, remedy });
  return null;
}

/**
 * Notes the generated columns that a load would change. A load computes them anew in UTC, but the stored values may
 * stem from another time zone.
 */
async function checkGenerated(source: DumpSource, table: string, allColumns: readonly DumpColumn[]): Promise<void> {
  const zoneDependent = [
    'unixtime(',
    ...allColumns.flatMap(({ name, type }) => (type === 'timestamp' ? quote(name) : [])),
  ];
  for (const { name, generated, extra } of allColumns) {
    if (generated === null || !extra.includes('STORED') || !zoneDependent.some((term) => generated.includes(term)))
      continue;
    const expression = source.isMariadb ? generated : generated.replace(/\\(.)/g, '$1');
    const query = `SELECT 1 FROM ${quote(table)} WHERE NOT (${quote(name)} <=> (${expression})) LIMIT 1`;
    if ((await source.session.query(query)).length === 0) continue;
    const remedy = `Make ${name} an ordinary or a virtual column.`;
    source.inexact.push({ what: `the generated values of ${table}.${name}, which depend on a time zone`, remedy });
  }
}

/** Yields the `INSERT`s for the rows that `clause` selects, and returns their count. */
async function* inserts(
  source: DumpSource,
  table: string,
  columns: readonly Column[],
  clause: string,
): AsyncGenerator<string, number> {
  const head = toBytes(`INSERT INTO ${quote(table)} (${columns.map(({ name }) => quote(name)).join(', ')}) VALUES\n`);
  const jsonColumns = [...columns.entries()].filter(([, { kind }]) => kind === 'json');
  const types = jsonColumns.map(([, { name }]) => jsonTypesOf(`${quote(table)}.${quote(name)}`));
  const query = `SELECT ${[...columns.map(selected), ...types].join(', ') || '1'} FROM ${quote(table)} ${clause}`;

  const inexactColumns = new Set<string>();
  let count = 0;
  let neededBytes = 0;
  let pendingRows = '';
  function flush(): string {
    const statement = head + pendingRows;
    // A packet has a few bytes beside its statement.
    neededBytes = Math.max(neededBytes, statement.length + SHORT_BYTES);
    pendingRows = '';
    return statement;
  }

  for await (const batch of source.session.rawRows(query)) {
    count += batch.length;
    for (const row of batch) {
      const isLarge = row.reduce((sum, value) => sum + (value?.length ?? 0), 0) > PIECE_BYTES;
      if (isLarge) neededBytes = Math.max(neededBytes, ...row.map((value) => value?.length ?? 0));
      const values = isLarge
        ? yield* sendAhead(columns, row)
        : columns.map(({ kind }, at) => literalOf(kind, row[at] ?? null));

      // The query selects the types of each JSON column after the table's own columns.
      for (const [jsonIndex, [at, { name }]] of jsonColumns.entries()) {
        const json = exactJson(
          values[at] ?? '',
          row[at]?.toString('latin1') ?? '',
          String(row[columns.length + jsonIndex]),
        );
        values[at] = json.sql;
        if (!json.isExact) inexactColumns.add(name);
      }

      pendingRows += `${pendingRows && ',\n'}(${values.join()})`;
      const hasTables = jsonColumns.some(([at]) => values[at]?.includes('JSON_TABLE('));
      if (isLarge || pendingRows.length > (hasTables ? WITH_TABLES_BYTES : PIECE_BYTES)) yield flush();
    }
  }

  if (pendingRows !== '') yield flush();
  if (neededBytes > source.packetBytes) source.inexact.push(tooLarge(table, neededBytes));
  for (const column of inexactColumns) source.inexact.push(typesInJson(table, column));
  return count;
}

const tooLarge = (table: string, neededBytes: number): Inexact => ({
  what: `the table ${table}, which has a value larger than max_allowed_packet`,
  remedy: `Raise max_allowed_packet on the server to ${Math.ceil(neededBytes / MIB)}M.`,
});

function typesInJson(table: string, name: string): Inexact {
  const column = quote(name);
  const update = `UPDATE ${quote(table)} SET ${column} = CAST(${column} AS CHAR) WHERE ${mayBeInexact(column)}`;
  return {
    what: `the SQL type of binary values, or of times of 24 hours or more, inside the JSON of ${table}.${name}`,
    remedy: `Make them strings now, with the same text: ${update};`,
  };
}

/** Yields the statements that send a row's long values. Returns an expression for each of its values. */
function* sendAhead(columns: readonly Column[], row: RawRow): Generator<string, string[]> {
  const pieces = new Pieces();
  const values: string[] = [];
  for (const [at, { kind }] of columns.entries()) {
    const value = row[at] ?? null;
    if (value === null || value.length <= SHORT_BYTES) values.push(literalOf(kind, value));
    else {
      const bytes = yield* pieces.send(literalsOf(value));
      values.push(kind === 'json' ? `CONVERT(${bytes} USING utf8mb4)` : bytes);
    }
  }
  return values;
}

function* literalsOf(value: Buffer): Iterable<string> {
  for (let at = 0; at < value.length; at += PIECE_BYTES)
    yield stringLiteral(value.toString('latin1', at, at + PIECE_BYTES));
}
