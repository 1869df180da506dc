// Measures how current a database is, so that a copy can tell what it would overwrite.
import type { Session } from '../server/session.ts';
import { quote } from './connection.ts';

export interface WatermarkQuery {
  readonly mark?: { readonly table: string; readonly column: string };
  readonly count: readonly string[];
}

export interface MysqlWatermark {
  /** The column's highest value. A time is in UTC, as `2026-11-30T01:11:00.5Z`. */
  readonly mark: string | null;
  /** The count of rows by table. */
  readonly magnitude: Readonly<Record<string, number>>;
}

const TIME = /^(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d(?:\.\d+)?)$/;

/** Reads the session's current database, and sets the session's time zone to UTC. */
export async function readWatermark(session: Session, { mark, count }: WatermarkQuery): Promise<MysqlWatermark> {
  async function valueOf(expression: string, table: string): Promise<string | null> {
    const query = `SELECT CAST(${expression} AS CHAR) AS value FROM ${quote(table)}`;
    return (await session.query<{ value: string | null }>(query))[0]?.value ?? null;
  }
  await session.query("SET time_zone = '+00:00'");
  const magnitude: Record<string, number> = {};
  for (const table of count) magnitude[table] = Number(await valueOf('COUNT(*)', table));
  const newest = mark && (await valueOf(`MAX(${quote(mark.column)})`, mark.table));
  return { mark: newest?.replace(TIME, '$1T$2Z') ?? null, magnitude };
}
