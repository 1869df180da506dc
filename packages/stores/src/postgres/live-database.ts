import type { MigrationGrant } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { stateOf } from '../backups/stores.ts';
import { bounded } from '../copy/findings.ts';
import { liveMigrationOf } from '../server/live-migration.ts';
import type { ServerMigration } from '../store/server-port.ts';
import { inSession, orRefusal } from './connection.ts';
import { databaseOf } from './names.ts';
import type { PostgresServers, Session } from './port.ts';
import { readCatalog } from './rehearsal/catalog.ts';
import { LIVE_SESSION } from './rehearsal/source.ts';

const INVALID_INDEXES = `SET search_path = pg_catalog;
  SELECT indexrelid::regclass::text AS name FROM pg_index JOIN pg_class c ON c.oid = indexrelid
  WHERE NOT indisvalid AND relkind = 'i' ORDER BY 1`;

const LOCK_TIMEOUT = /lock timeout|55P03|LockNotAvailable|LockWaitTimeout/;
const LOCK_ADVICE =
  'A long query or an open transaction held a lock. The migration gave up, so that requests would not queue behind ' +
  'it. Deploy again when that has ended, or SET lock_timeout in the migration.';

/** One grant's access to the live PostgreSQL database. */
export function liveDatabaseOf(servers: PostgresServers, grant: MigrationGrant, directory: string): ServerMigration {
  const state = stateOf(grant.plan);
  async function read<T>(work: (session: Session) => Promise<T>): Promise<Outcome<T>> {
    const url = await servers.adminUrl(state, databaseOf(state));
    return url.ok ? orRefusal(async () => ok(await inSession(url.value, work, LIVE_SESSION))) : url;
  }
  return liveMigrationOf(grant, directory, {
    url: () => servers.urlOf(state, { kind: 'migration', grant: grant.id }),
    open: () => servers.openMigration(state, grant.id, grant.epoch),
    lockOut: () => servers.lockOutMigration(state, grant.id),
    catalog: () => read(readCatalog),
    async advice(output) {
      const indexes = await read((session) => session.query<{ name: string }>(INVALID_INDEXES));
      const invalidNames = bounded(indexes.ok ? indexes.value.map(({ name }) => name) : []);
      const dropAdvice = `An index is invalid. Before you retry, run DROP INDEX IF EXISTS ${invalidNames.join(', ')}.`;
      return [...(LOCK_TIMEOUT.test(output) ? [LOCK_ADVICE] : []), ...(invalidNames.length === 0 ? [] : [dropAdvice])];
    },
  });
}
