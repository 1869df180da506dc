import { quote } from '../connection.ts';
import { doubleLiteral, stringLiteral } from '../text.ts';
import type { DumpSource } from './source.ts';

/** How the values of a column are read and written, so that they come back bit for bit. */
export type ValueKind = 'number' | 'float' | 'double' | 'choice' | 'text' | 'bytes' | 'json';

export interface DumpColumn {
  readonly name: string;
  /** The column's type without its length or members, such as `varchar`. */
  readonly type: string;
  readonly kind: ValueKind;
  readonly charset: string | null;
  /** The expression of a generated column. MariaDB has `ROW START` and `ROW END` here too. */
  readonly generated: string | null;
  readonly extra: string;
}

const COLUMNS = `SELECT COLUMN_NAME AS name, DATA_TYPE AS type, CHARACTER_SET_NAME AS charset, EXTRA AS extra,
  NULLIF(GENERATION_EXPRESSION, '') AS \`generated\` FROM information_schema.COLUMNS
  WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION`;

function kindOf({ type, charset }: Omit<DumpColumn, 'kind'>, isMariadb: boolean): ValueKind {
  if (/^(?:(?:tiny|small|medium|big)?int|decimal|year)$/.test(type)) return 'number';
  if (type === 'float' || type === 'double') return isMariadb ? type : 'double';
  if (type === 'enum' || type === 'set' || type === 'bit') return 'choice';
  if (type === 'json') return 'json';
  // Some characters of other sets do not survive the way to Unicode and back.
  return charset?.startsWith('utf8') || /^(?:date|time|inet|uuid)/.test(type) ? 'text' : 'bytes';
}

/** Lists a table's columns, including the invisible ones. */
export async function columnsOf(
  { session, name, isMariadb }: DumpSource,
  table: string,
): Promise<readonly DumpColumn[]> {
  const columns = await session.query<Omit<DumpColumn, 'kind'>>(COLUMNS, [name, table]);
  return columns.map((column) => ({ ...column, kind: kindOf(column, isMariadb) }));
}

export function selected({ name, kind }: Pick<DumpColumn, 'name' | 'kind'>): string {
  const column = quote(name);
  // The server may round a column that it prints, but not a product.
  if (kind === 'double') return `${column} * 1e0`;
  // MariaDB neither prints nor reads a negative zero. A FLOAT gets one from a number that is too small for it.
  if (kind === 'float') return `IF(${column} = 0 AND ATAN2(${column}, -1) < 0, -1e-60, ${column} * 1e0)`;
  // Only its number tells an invalid ENUM from the member ''.
  return kind === 'choice' ? `CAST(${column} AS UNSIGNED)` : column;
}

export function literalOf(kind: ValueKind, value: Buffer | null): string {
  if (value === null) return 'NULL';
  const bytes = value.toString('latin1');
  switch (kind) {
    case 'number':
    case 'choice':
      return bytes;
    case 'float':
    case 'double':
      return doubleLiteral(bytes);
    case 'text':
    case 'json':
      return stringLiteral(bytes);
    case 'bytes':
      return `_binary${stringLiteral(bytes)}`;
  }
}
