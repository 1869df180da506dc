// Counts the rows in a database server. Each table has a short statement of its own, so no lock is held for long.
import type { Session } from '../server/session.ts';
import { type PlaceReading, sizeOf, TABLE_LIMIT } from './tally.ts';

/** No more rows of a table are read. For a larger one, the server's statistics give an estimate. */
export const ROW_LIMIT = 10_000;

/** `limits` keep a statement from waiting in a server that is in use. `tables` lists what is counted. */
export const COUNTING = {
  postgres: {
    limits: ['SET lock_timeout = 100', 'SET statement_timeout = 1000'],
    // A partition counts with its parent. An unlogged table is empty in a copy, and an extension fills its own tables.
    tables: `SELECT nspname::text AS place, relname::text AS name, reltuples::float8 AS estimate,
        format('%I.%I', nspname, relname) AS quoted
      FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
      WHERE relkind IN ('r', 'p') AND relpersistence = 'p' AND c.oid >= 16384 AND nspname <> 'information_schema'
        AND NOT EXISTS (SELECT FROM pg_catalog.pg_inherits WHERE inhrelid = c.oid)
        AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e')
      LIMIT ${TABLE_LIMIT + 1}`,
  },
  mysql: {
    // MariaDB and MySQL each know only one of the last two.
    limits: ['SET lock_wait_timeout = 1', 'SET max_statement_time = 1', 'SET max_execution_time = 1000'],
    // The other engines keep their rows in memory, or on another server.
    tables: `SELECT TABLE_SCHEMA AS place, TABLE_NAME AS name, coalesce(TABLE_ROWS, 0) AS estimate,
        concat('\`', replace(TABLE_SCHEMA, '\`', '\`\`'), '\`.\`', replace(TABLE_NAME, '\`', '\`\`'), '\`') AS quoted
      FROM information_schema.TABLES WHERE ENGINE IN ('InnoDB', 'MyISAM', 'Aria', 'ROCKSDB')
        AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')
        AND TABLE_SCHEMA NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')
      LIMIT ${TABLE_LIMIT + 1}`,
  },
} as const;

/** The `FROM` clause that yields a table's first rows. */
export const firstRowsOf = (quoted: string): string => `(SELECT 1 FROM ${quoted} LIMIT ${ROW_LIMIT}) first_rows`;

export interface ServerTable {
  /** Its database or schema. */
  readonly place: string;
  readonly name: string;
  /** `null` if the table could not be read. */
  readonly count: number | null;
  readonly estimate: number;
}

/** Groups a server's tables by their database. Throws if the list was cut short. */
export function readingsOf(root: string, tables: readonly ServerTable[]): readonly PlaceReading[] {
  if (tables.length > TABLE_LIMIT) throw new RangeError(`${root} has too many tables`);
  return [...Map.groupBy(tables, ({ place }) => place)].map(([path, own]) => ({
    kind: 'server',
    root,
    path,
    sizes: own.flatMap(({ name, count, estimate }) =>
      count === null ? [] : sizeOf(name, { count, estimate, isExact: count < ROW_LIMIT }),
    ),
    skipped: own.flatMap(({ name, count }) => (count === null ? name : [])),
  }));
}

/** Counts the tables of a private copy. Its programs have ended or not yet begun, so nothing holds a lock. */
export async function countInSession(
  session: Session,
  kind: keyof typeof COUNTING,
  signal: AbortSignal,
): Promise<readonly ServerTable[]> {
  const listed = await session.query<Omit<ServerTable, 'count'> & { quoted: string }>(COUNTING[kind].tables);
  const tables: ServerTable[] = [];
  for (const { place, name, estimate, quoted } of listed.filter((table) => !table.name.startsWith('idunn_'))) {
    signal.throwIfAborted();
    const [row] = await session
      .query<{ n: unknown }>(`SELECT count(*) AS n FROM ${firstRowsOf(quoted)}`)
      .catch(() => []);
    tables.push({ place, name, estimate, count: row ? Number(row.n) : null });
  }
  return tables;
}
