// Counts the rows in a database server. Each table has a short statement of its own, so no lock is held for long.
import type { Session } from '../server/session.ts';
import { type Estimate, fromSample, fromStatistics, withEstimate } from './estimates.ts';
import { FULL_COUNT_MS, type PlaceReading, SAMPLE_MS, sizeOf, TABLE_LIMIT } from './tally.ts';

/** The first count reads no more rows of a table. For a larger one, the server's statistics give an estimate. */
export const ROW_LIMIT = 10_000;

/** The time for each table's first rows. */
export const FIRST_ROWS_MS = 1_000;

/** MySQL 8 would give statistics that are a day old. */
const FRESH_STATISTICS = 'SET lock_wait_timeout = 1 /*!80003 , information_schema_stats_expiry = 0 */';

/**
 * `limits` keep a statement from waiting or running long in a server in use. A private copy needs only `settings`.
 * `tables` lists what is counted. A table that is too large is estimated from a sample, or else from the statistics.
 */
export const COUNTING = {
  postgres: {
    canSample: true,
    settings: [],
    limits: (ms: number) => ['SET lock_timeout = 100', `SET statement_timeout = ${ms}`] as const,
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
    canSample: false,
    settings: [FRESH_STATISTICS],
    // MariaDB and MySQL each know only one of the last two.
    limits: (ms: number) =>
      [FRESH_STATISTICS, `SET max_statement_time = ${ms / 1_000}`, `SET max_execution_time = ${ms}`] as const,
    // The other engines keep their rows in memory, or on another server.
    tables: `SELECT TABLE_SCHEMA AS place, TABLE_NAME AS name, coalesce(TABLE_ROWS, 0) AS estimate,
        concat('\`', replace(TABLE_SCHEMA, '\`', '\`\`'), '\`.\`', replace(TABLE_NAME, '\`', '\`\`'), '\`') AS quoted
      FROM information_schema.TABLES WHERE ENGINE IN ('InnoDB', 'MyISAM', 'Aria', 'ROCKSDB')
        AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')
        AND TABLE_SCHEMA NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')
      LIMIT ${TABLE_LIMIT + 1}`,
  },
} as const;

const SAMPLED_BYTES = 16 * 1_024 ** 2;
/** A page of 8 KiB holds no more rows. */
const PAGE_ROWS = 291;

/**
 * Estimates a table of PostgreSQL from some of its pages. Its statistics do not follow a `DELETE`, and its first rows
 * may lie behind millions of deleted ones. With `REPEATABLE`, every partition would give the same pages.
 */
export const SAMPLING = {
  statement: (quoted: string): string => `WITH RECURSIVE parts(part) AS (
      SELECT E'${quoted.replaceAll(/['\\]/g, '\\$&')}'::regclass::oid
      UNION SELECT inhrelid FROM pg_catalog.pg_inherits JOIN parts ON inhparent = part
    ), scale AS (
      SELECT greatest(1, sum(pg_catalog.pg_relation_size(part)) / ${SAMPLED_BYTES})::float8 AS weight FROM parts
    ) SELECT count(*) || ' ' || (SELECT weight FROM scale) AS drawn
      FROM ${quoted} TABLESAMPLE SYSTEM ((SELECT 100 / weight FROM scale))`,
  /** Throws if `drawn` is no answer to that statement. */
  estimateOf(drawn = ''): Estimate {
    const [count = Number.NaN, weight = Number.NaN] = drawn.split(' ').map(Number);
    if (Number.isNaN(count * weight)) throw new Error('the server gave no sample');
    return fromSample([{ count, weight }], PAGE_ROWS);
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
  /** Set if the count has gone beyond the first rows, to the table's end. */
  readonly isWhole?: true;
  /** Set for a table that could not be counted to its end, if a finding may rest on its estimate. */
  readonly bounded?: Estimate;
}

/**
 * Counts the large tables to their end, the smallest first, and begins none once the time is up. It also tries those
 * whose first rows took too long. It then estimates the rest, the largest first. Both calls may fail, and must end
 * within `FULL_COUNT_MS`.
 */
export async function withLargeCounted<Table extends ServerTable>(
  tables: readonly Table[],
  countAll: (table: Table) => Promise<number>,
  estimate: (table: Table) => Promise<Estimate>,
): Promise<readonly ServerTable[]> {
  const smallestFirst = tables.toSorted((one, other) => one.estimate - other.estimate);
  const open = [ROW_LIMIT, null].flatMap((first) => smallestFirst.filter(({ count }) => count === first));
  const counted = new Map<Table, ServerTable>();
  const countingEnds = AbortSignal.timeout(FULL_COUNT_MS);
  for (const table of open) {
    const count = countingEnds.aborted ? Number.NaN : await countAll(table).catch(() => Number.NaN);
    if (Number.isInteger(count)) counted.set(table, { ...table, count, isWhole: true });
  }
  const samplingEnds = AbortSignal.timeout(SAMPLE_MS);
  for (const table of smallestFirst.filter((one) => open.includes(one) && !counted.has(one)).toReversed()) {
    const bounded = samplingEnds.aborted ? null : await estimate(table).catch(() => null);
    // An unread table that may be empty stays skipped, because such bounds could never show that it has lost rows.
    if (bounded === null || (table.count === null && bounded.bounds.least === 0)) continue;
    counted.set(table, { ...table, count: table.count ?? 0, bounded });
  }
  return tables.map((table) => counted.get(table) ?? table);
}

/** Groups a server's tables by their database. Throws if the list was cut short. */
export function readingsOf(root: string, tables: readonly ServerTable[]): readonly PlaceReading[] {
  if (tables.length > TABLE_LIMIT) throw new RangeError(`${root} has too many tables`);
  return [...Map.groupBy(tables, ({ place }) => place)].map(([path, own]) => ({
    kind: 'server',
    root,
    path,
    sizes: own.flatMap(({ name, count, estimate, isWhole, bounded }) => {
      if (count === null) return [];
      const isExact = isWhole ?? (count < ROW_LIMIT && bounded === undefined);
      return withEstimate(sizeOf(name, { count, estimate, isExact }), bounded);
    }),
    skipped: own.flatMap(({ name, count }) => (count === null ? name : [])),
  }));
}

/** Counts the tables of a private copy. Its programs have ended or not yet begun, so nothing holds a lock. */
export async function countInSession(
  session: Session,
  kind: keyof typeof COUNTING,
  signal: AbortSignal,
): Promise<readonly ServerTable[]> {
  for (const setting of COUNTING[kind].settings) await session.query(setting);
  type Listed = Pick<ServerTable, 'place' | 'name'> & { quoted: string; estimate: unknown };
  const listed = await session.query<Listed>(COUNTING[kind].tables);
  async function countOf(rows: string): Promise<number> {
    const [row] = await session.query<{ n: unknown }>(`SELECT count(*) AS n FROM ${rows}`);
    return Number(row?.n);
  }
  const tables: (ServerTable & { quoted: string })[] = [];
  for (const table of listed.filter(({ name }) => !name.startsWith('idunn_'))) {
    signal.throwIfAborted();
    const count = await countOf(firstRowsOf(table.quoted)).catch(() => null);
    tables.push({ ...table, count, estimate: Number(table.estimate) });
  }
  async function estimateOf({ quoted, estimate }: (typeof tables)[number]): Promise<Estimate> {
    if (!COUNTING[kind].canSample) return fromStatistics(estimate);
    const [row] = await session.query<{ drawn: string }>(SAMPLING.statement(quoted));
    return SAMPLING.estimateOf(row?.drawn);
  }
  // The size of the copy bounds these statements.
  return withLargeCounted(tables, ({ quoted }) => countOf(quoted), estimateOf);
}
