import { type Refusal, refusal } from '@idunn/kernel';
import { inSession } from '../connection.ts';
import { MAY_END } from '../side-databases.ts';
import { LIVE_SESSION, type SourceDatabase } from './source.ts';

interface ForeignTransaction {
  readonly id: string;
  readonly pid: number;
  readonly role: string;
}

const LOCKING = `SELECT DISTINCT virtualtransaction AS id, pid, usename AS role
  FROM pg_locks JOIN pg_stat_activity USING (pid)
  WHERE datname = $1 AND relation >= 16384 AND usename IS NOT NULL AND NOT ${MAY_END}`;

/**
 * Notes the transactions that lock a live table and that Idunn may not end. The returned function refuses if one is
 * still open. It could fail a migration, and then block the restore while nothing serves.
 */
export async function watchForeignTransactions(source: SourceDatabase): Promise<() => Promise<Refusal | null>> {
  const list = (): Promise<readonly ForeignTransaction[]> =>
    inSession(source.adminUrl, (session) => session.query(LOCKING, [source.database]), LIVE_SESSION);
  const before = new Set((await list()).map(({ id }) => id));
  return async () => {
    const open = before.size === 0 ? undefined : (await list()).find(({ id }) => before.has(id));
    if (open === undefined) return null;
    const reason = `A long transaction of ${open.role} in ${source.database} could block the migration and its undo.`;
    const remedy = `Let it end, or run SELECT pg_terminate_backend(${open.pid}) as a superuser. Then deploy again.`;
    return refusal('postgres-busy', reason, { remedy });
  };
}
