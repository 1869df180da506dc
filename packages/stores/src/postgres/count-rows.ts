import type { StateContract } from '@idunn/config';
import type { RowCounts } from '../copy/copy-orders.ts';
import { connect, inSession } from './connection.ts';
import { databaseOf } from './names.ts';
import { ownerFunction } from './owner-function.ts';
import type { Session } from './port.ts';

/** The most bytes of tables whose rows are counted while a deployment waits. That takes about a tenth of a second. */
const PAUSED_LIMIT_BYTES = 64 * 1_048_576;

/** The definition of `rows_of`. A table that is locked, hidden or gone counts as `null`. */
const COUNTER = `SET lock_timeout = 100 AS $$ DECLARE n float8; BEGIN
    EXECUTE 'SELECT count(*) FROM ONLY ' || name INTO n; RETURN n;
  EXCEPTION WHEN OTHERS THEN RETURN NULL; END $$`;

/**
 * Counts the rows of the smallest tables, up to $1 bytes together. It skips an extension's tables, of which a dump has
 * only some rows.
 */
const COUNT = `SELECT name, pg_temp.rows_of(name) AS rows FROM (
    SELECT oid::regclass::text AS name, sum(pg_relation_size(oid)) OVER (ORDER BY pg_relation_size(oid), oid) AS bytes
    FROM pg_class c WHERE relkind = 'r' AND relpersistence <> 't' AND oid >= 16384
      AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e')
  ) tables WHERE bytes <= $1::float8 ORDER BY 1`;

const prepare = (session: Session, state: StateContract): Promise<unknown> =>
  session.query(`SET search_path = pg_catalog; SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0;
    ${ownerFunction(databaseOf(state), 'rows_of(name text) RETURNS float8', COUNTER)}; RESET ROLE`);

async function count(session: Session, state: StateContract, isPaused: boolean): Promise<RowCounts> {
  const limitBytes = isPaused ? PAUSED_LIMIT_BYTES : Number.MAX_SAFE_INTEGER;
  const tables = await session.query<{ name: string; rows: number | null }>(COUNT, [limitBytes]);
  const counted = tables.flatMap(({ name, rows }) => (rows === null ? [] : [[`${state.postgres?.id}/${name}`, rows]]));
  return Object.fromEntries(counted);
}

/** Counts a copy of the state's database. */
export const countRows = (url: string, state: StateContract): Promise<RowCounts> =>
  inSession(url, (session) => prepare(session, state).then(() => count(session, state, false)));

/**
 * Has `dump` read one snapshot, by the arguments for `pg_dump` that it gets, and counts the rows of that snapshot.
 * Counting comes last, so that its locks never make the dump wait. If it fails, the dump stands without counts.
 */
export async function countedDump(
  url: string,
  { state, isPaused, signal }: Readonly<{ state: StateContract; isPaused: boolean; signal: AbortSignal }>,
  dump: (argv: readonly string[]) => Promise<void>,
): Promise<RowCounts> {
  const session = await connect(url).catch(() => null);
  const close = (): void => void session?.close();
  signal.addEventListener('abort', close);
  try {
    const snapshot = session && (await exportSnapshot(session, state).catch(() => null));
    await dump(snapshot ? [`--snapshot=${snapshot}`] : []);
    return session && snapshot ? await count(session, state, isPaused).catch(() => ({})) : {};
  } finally {
    signal.removeEventListener('abort', close);
    await session?.close();
  }
}

async function exportSnapshot(session: Session, state: StateContract): Promise<string | undefined> {
  await prepare(session, state);
  const text = 'BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT pg_export_snapshot() AS id';
  return (await session.query<{ id: string }>(text))[0]?.id;
}
