import { pause, type Timers } from '@idunn/kernel';
import { inSession } from '../connection.ts';
import type { Session } from '../port.ts';
import type { DatabaseCopy } from './copy.ts';
import { LARGE_OBJECTS } from './survey.ts';

const POLL_MS = 5;
const END_SESSIONS = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE datname = current_database() AND pid <> pg_backend_pid()`;

/** Reads the next transaction id. Every write takes one, and reads and advisory locks take none. */
const NEXT_TRANSACTION = 'SELECT pg_snapshot_xmax(pg_current_snapshot())::text AS id';

/** Reads the lock tables of migration tools. Knex and Liquibase take a lock by changing a row, and change it back. */
const LOCK_TABLES = `SELECT oid::regclass::text AS name,
    query_to_xml('TABLE ' || oid::regclass, true, false, '')::text AS rows
  FROM pg_class WHERE oid >= 16384 AND relkind = 'r' AND relname ~* '(migrations?_?|changelog)lock$' ORDER BY 1`;
const SEQUENCES = 'SELECT last_value FROM pg_sequences ORDER BY schemaname, sequencename';

/**
 * Lists the tables that were read or written. It skips the shared catalogs, whose statistics are not reset with a
 * database's.
 */
const USED = `SELECT relid::regclass::text AS name, n_tup_ins + n_tup_upd + n_tup_del > 0 AS "isWritten"
  FROM pg_stat_all_tables JOIN pg_class c ON c.oid = relid
  WHERE NOT relisshared AND seq_scan + coalesce(idx_scan, 0) + n_tup_ins + n_tup_upd + n_tup_del > 0`;

/** Ends the other sessions, because a session holds its locks, and reports its statistics only when it ends. */
export function endCopySessions({ superuserUrl }: DatabaseCopy, timers: Timers, then = ''): Promise<void> {
  return inSession(superuserUrl, async (session) => {
    await session.query('SET search_path = pg_catalog');
    while ((await session.query(END_SESSIONS)).length > 0) {
      await pause(timers, POLL_MS);
    }
    await session.query(then);
  });
}

interface Marks {
  readonly transaction: string | undefined;
  readonly lockTables: readonly string[];
  readonly values: string;
}

async function marksOf(session: Session): Promise<Marks> {
  await session.query('SET search_path = pg_catalog');
  const [next] = await session.query<{ id: string }>(NEXT_TRANSACTION);
  const locks = await session.query<{ name: string }>(LOCK_TABLES);
  const values = JSON.stringify([locks, await session.query(SEQUENCES)]);
  return { transaction: next?.id, lockTables: locks.map(({ name }) => name), values };
}

/**
 * Begins to watch a copy. The returned function tells whether the programs since then may change the live database:
 * they wrote, or they read an `incomplete` table. Call it once, since version 14 caches its statistics.
 */
export async function watchActivity(
  copy: DatabaseCopy,
  timers: Timers,
  incomplete: ReadonlySet<string> = incompleteIn(copy),
): Promise<() => Promise<boolean>> {
  const before = await inSession(copy.url, marksOf);
  await endCopySessions(copy, timers, 'SELECT pg_stat_reset()');
  return async () => {
    await endCopySessions(copy, timers);
    return inSession(copy.url, async (session) => {
      const after = await marksOf(session);
      const isUnwritten = after.transaction === before.transaction;
      if (isUnwritten && incomplete.size === 0) return false;
      const used = await session.query<{ name: string; isWritten: boolean }>(USED);
      // Every session reads the catalog, so no use at all means that the server counts nothing (I10).
      if (used.length === 0 || used.some(({ name }) => incomplete.has(name))) return true;
      const written = used.filter(({ isWritten }) => isWritten);
      const onlyLocked = written.length > 0 && written.every(({ name }) => before.lockTables.includes(name));
      return !(isUnwritten || (onlyLocked && after.values === before.values));
    });
  };
}

function incompleteIn({ selection, source }: DatabaseCopy): ReadonlySet<string> {
  const parts = selection.leftOut.flatMap((table) => table.parts);
  const views = parts.length === 0 ? [] : source.views.map(({ name }) => name);
  return new Set([...parts.map((part) => (part === LARGE_OBJECTS ? `${part}_metadata` : part)), ...views]);
}
