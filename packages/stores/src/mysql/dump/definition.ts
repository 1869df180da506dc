// `SHOW CREATE TABLE` rounds the default of a FLOAT. In a default or a member of an ENUM, it prints `?` for an emoji or
// a byte that is no text. This file puts the stored values in their place.

import { quote } from '../connection.ts';
import { STRING, toBytes } from '../text.ts';
import { allRows, type DumpSource, firstRow } from './source.ts';
import type { DumpColumn } from './values.ts';

const PROBE = '`idunn$probe`';
const MEMBERS = new RegExp(String.raw`(?<=^(?:enum|set)\()(?:${STRING},?)+`);
/** Finds a column's constant default. The first group is the text before it. */
const DEFAULT = new RegExp(String.raw`^((?:${STRING}|[^'])*? DEFAULT )(${STRING}|0x[\dA-F]+|-?\d[\d.e+-]*)`);

const hexLiteral = (value: Buffer | null | undefined): string => `x'${value?.toString('hex') ?? ''}'`;

/** The `CREATE TABLE` of a table, as a byte string. */
export async function definitionOf(source: DumpSource, table: string, columns: readonly DumpColumn[]): Promise<string> {
  const [, printed = ''] = await firstRow(source, `SHOW CREATE TABLE ${quote(table)}`);
  const lines = printed.split('\n');
  for (const column of columns) {
    const start = toBytes(`  ${quote(column.name)} `);
    const index = lines.findIndex((line) => line.startsWith(start));
    const rest = lines[index]?.slice(start.length);
    if (rest !== undefined) lines[index] = start + (await exactColumn(source, table, column, rest));
  }
  return lines.join('\n');
}

async function exactColumn(source: DumpSource, table: string, column: DumpColumn, printed: string): Promise<string> {
  let exact = printed;
  const members = MEMBERS.exec(printed)?.[0].match(new RegExp(STRING, 'g')) ?? [];
  if (members.some((member) => member.includes('?'))) {
    // Select each member by its number: a bit in a SET, or a position from 1 in an ENUM.
    const numbers = members.map((_, index) => (column.type === 'set' ? `1 << ${index}` : `${index + 1}`));
    exact = exact.replace(MEMBERS, (await storedValues(source, table, column, numbers)).map(hexLiteral).join());
  }

  const [, , value] = DEFAULT.exec(exact) ?? [];
  const literal = value && (await exactDefault(source, table, column, value));
  return literal ? exact.replace(DEFAULT, (_, before: string) => before + literal) : exact;
}

async function exactDefault(source: DumpSource, table: string, column: DumpColumn, printed: string): Promise<string> {
  if (column.type === 'float') {
    const digits = await floatDefault(source, quote(table), quote(column.name));
    if (digits) return `'${digits}'`;
    const what = `every digit of the default of ${table}.${column.name}`;
    source.inexact.push({ what, remedy: 'Make that column a DOUBLE, or add a row to the table.' });
  }
  // The default of a long type is an expression, which the server prints as it is.
  if (!printed.includes('?') || /text|blob/.test(column.type)) return printed;
  const [bytes] = await storedValues(source, table, column, ['DEFAULT']);
  return `_${column.charset ?? 'binary'} ${hexLiteral(bytes)}`;
}

/** Reads the exact default of a FLOAT from the table itself, because a copy of the column has the rounded one too. */
async function floatDefault(source: DumpSource, table: string, column: string): Promise<string | undefined> {
  const [digits] = await firstRow(source, `SELECT DEFAULT(${column}) * 1e0 FROM ${table} LIMIT 1`);
  if (digits) return digits;
  // The server evaluates a constant condition even if the table has no row.
  await source.session.query('SET @exact = NULL');
  await source.session.query(`SELECT 1 FROM ${table} WHERE (@exact := DEFAULT(${column}) * 1e0) LIMIT 1`);
  return (await firstRow(source, 'SELECT @exact'))[0];
}

/** What a temporary copy of the column holds after it is given each of these expressions. */
async function storedValues(
  { session }: DumpSource,
  table: string,
  column: DumpColumn,
  expressions: readonly string[],
) {
  await session.query(`CREATE TEMPORARY TABLE ${PROBE} (n int PRIMARY KEY DEFAULT 0)
    SELECT ${quote(column.name)} AS value FROM ${quote(table)} LIMIT 0`);
  await session.query(
    `INSERT INTO ${PROBE} (n, value) VALUES ${expressions.map((expression, n) => `(${n}, ${expression})`).join()}`,
  );
  const rows = await allRows(session, `SELECT value FROM ${PROBE} ORDER BY n`);
  await session.query(`DROP TEMPORARY TABLE ${PROBE}`);
  return rows.flat();
}
