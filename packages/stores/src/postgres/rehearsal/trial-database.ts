import type { Digest, Timers } from '@idunn/kernel';
import type { RowCounts } from '../../copy/copy-orders.ts';
import { emptiedSince } from '../../copy/findings.ts';
import { countInSession } from '../../counts/server-rows.ts';
import { compareCatalogs } from '../../server/compare.ts';
import { bytesOf } from '../../server/selection.ts';
import { leftOutOf } from '../../server/stages.ts';
import type { TrialDatabase } from '../../store/server-port.ts';
import { inSession } from '../connection.ts';
import { endCopySessions, watchActivity } from './activity.ts';
import { readCatalog } from './catalog.ts';
import type { DatabaseCopy } from './copy.ts';
import { silentDifferences } from './differences.ts';
import { watchForeignTransactions } from './foreign-transactions.ts';
import { rememberCatalog } from './release-catalogs.ts';
import { LIVE_SESSION } from './source.ts';

const TABLES = `SELECT oid::regclass::text AS name,
    query_to_xml(format('SELECT 1 FROM %s LIMIT 1', oid::regclass), false, true, '')::text <> '' AS "hasRows"
  FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition AND relpersistence <> 't' AND oid >= 16384
    AND has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(oid, 'SELECT') AND NOT relrowsecurity`;

/** Counts no further than one row in each table. */
async function firstRowsIn({ url }: DatabaseCopy): Promise<RowCounts> {
  const tables = await inSession(url, (session) => session.query<{ name: string; hasRows: boolean }>(TABLES));
  return Object.fromEntries(tables.map(({ name, hasRows }) => [name, Number(hasRows)]));
}

/** Wraps a copy as a `TrialDatabase`. Call it before any program has run on the copy. */
export async function trialDatabaseOf(copy: DatabaseCopy, stateId: string, timers: Timers): Promise<TrialDatabase> {
  const { source, selection, access, copyMs, warnings } = copy;
  const whyBusy = await watchForeignTransactions(source);
  const before = await inSession(copy.url, readCatalog);
  const rowsBefore = await firstRowsIn(copy).catch(() => undefined);
  return {
    access,
    warnings,
    whyBusy,
    copyMs,
    copiedBytes: selection.copiedBytes,
    liveBytes: bytesOf(source.tables),
    leftOut: leftOutOf(selection),
    watch: (what) => watchActivity(copy, timers, what === 'writes' ? new Set() : undefined),
    endSessions: () => endCopySessions(copy, timers),
    differences: () => silentDifferences(copy),
    emptiedTables: async () => emptiedSince(rowsBefore, await firstRowsIn(copy).catch(() => undefined)),
    countRows: (signal) => inSession(copy.url, (session) => countInSession(session, 'postgres', signal)),
    async compare() {
      const catalog = await inSession(copy.url, readCatalog);
      const { changes, breaks, breaksRunning } = compareCatalogs(before, catalog);
      async function breaksSinceFirst(release: Digest): Promise<readonly string[]> {
        const current = { stateId, release, catalog, isFirst: !source.exists };
        const first = await inSession(source.adminUrl, (session) => rememberCatalog(session, current), LIVE_SESSION);
        return compareCatalogs(first, catalog).breaks;
      }
      return { changes, breaksOld: [...breaks, ...breaksRunning], breaksSinceFirst };
    },
  };
}
