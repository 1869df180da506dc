import type { MysqlDatabase } from '../access.ts';
import { type MysqlSession, withSession } from '../connection.ts';
import type { RawRow } from '../raw-rows.ts';

/** What a load of the dump would not bring back as it is. Each is a phrase, such as `the history of the table t`. */
export interface Inexact {
  readonly what: string;
  readonly remedy: string;
}

/** A database that is being dumped, and what the dump has found so far. */
export interface DumpSource {
  readonly name: string;
  readonly session: MysqlSession;
  readonly isMariadb: boolean;
  readonly packetBytes: number;
  /** Whether a load on this server may write the history of a system-versioned table. */
  readonly loadsHistory: boolean;
  /** The count of rows by table. */
  readonly rows: Map<string, number>;
  readonly inexact: Inexact[];
}

/**
 * The settings of a dump's session. No setting of the server may shorten a dump, end it early, or change how it prints
 * a value.
 */
const SETTINGS = `SET sql_mode = '', time_zone = '+00:00', sql_quote_show_create = 1, sql_big_selects = 1,
  sql_select_limit = 18446744073709551615, net_write_timeout = 3600, wait_timeout = 3600
  /*!80000 , max_execution_time = 0 */ /*M! , max_statement_time = 0 */`;
const FACTS = `SELECT VERSION() LIKE '%MariaDB%' AS isMariadb, @@max_allowed_packet AS packetBytes,
  FALSE /*M!101101 OR @@secure_timestamp = 'NO' */ AS loadsHistory`;
const DUMP_LIMIT_MS = 6 * 3_600_000;

export function withSource<T>(
  { admin, name }: Pick<MysqlDatabase, 'admin' | 'name'>,
  outer: AbortSignal | null,
  work: (source: DumpSource) => Promise<T>,
): Promise<T> {
  async function begin(session: MysqlSession): Promise<T> {
    await session.query(SETTINGS);
    const [facts] = await session.query<Record<'isMariadb' | 'packetBytes' | 'loadsHistory', number>>(FACTS);
    return work({
      name,
      session,
      isMariadb: facts?.isMariadb === 1,
      packetBytes: facts?.packetBytes ?? 0,
      loadsHistory: facts?.loadsHistory === 1,
      rows: new Map(),
      inexact: [],
    });
  }
  const signal = AbortSignal.any([AbortSignal.timeout(DUMP_LIMIT_MS), ...(outer ? [outer] : [])]);
  return withSession({ ...admin, database: name }, begin, { signal });
}

export async function allRows(session: MysqlSession, query: string): Promise<readonly RawRow[]> {
  const rows: RawRow[] = [];
  for await (const batch of session.rawRows(query)) rows.push(...batch);
  return rows;
}

/** The first row of a query, as byte strings. NULL becomes an empty one. */
export async function firstRow(source: DumpSource, query: string): Promise<readonly string[]> {
  const [row = []] = await allRows(source.session, query);
  return row.map((value) => value?.toString('latin1') ?? '');
}
