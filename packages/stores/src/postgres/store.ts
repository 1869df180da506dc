import { ok } from '@idunn/kernel';
import { stateOf } from '../backups/stores.ts';
import { readBareDump } from '../server/bare-dump.ts';
import { loadBackup } from '../server/load-backup.ts';
import type { ServerStorePort } from '../store/server-port.ts';
import { inSession, orRefusal } from './connection.ts';
import { remedyForExtension, whyExtensionLost } from './extensions.ts';
import { liveDatabaseOf } from './live-database.ts';
import { openDumpFile } from './loading/formats.ts';
import { majorOf } from './programs.ts';
import { withEmptyDatabase } from './rehearsal/empty-database.ts';
import { withLoadedDump } from './rehearsal/from-backup.ts';
import { type DatabaseDeps, LIVE_SESSION } from './rehearsal/source.ts';
import { inStages } from './rehearsal/stages.ts';
import { trialDatabaseOf } from './rehearsal/trial-database.ts';
import { DatabaseRestore, dropIncoming } from './restore.ts';
import { dumpState } from './snapshot.ts';
import { DatabaseUndo } from './undo/database-undo.ts';

export function createPostgresStore(deps: DatabaseDeps): ServerStorePort {
  const { servers, timers } = deps;
  return {
    exists: () => true,
    bytes: (state) => servers.bytes(state).then((size) => (size.ok ? size.value : null)),
    check: (state) => whyExtensionLost(servers, state),
    snapshot: (order, { signal }) => dumpState(servers, order, signal),
    load: (order, backup, { signal }) =>
      loadBackup('postgres', new DatabaseRestore(servers, stateOf(order.plan), order.id), order, backup, signal),
    drop: (state) => servers.drop(state),
    urlOf: (state, login) => servers.urlOf(state, login),
    readDump: (file, state) =>
      readBareDump(file, state, { command: 'pg_dump -Fc -f app.dump DATABASE_URL', open: openDumpFile }),
    restoreOf: (state, id) => new DatabaseRestore(servers, state, id),
    sweep: (state) => dropIncoming(servers, state),
    lockOutAll: (state) => servers.lockOutAll(state),
    onTrialCopy: (order, signal, attempt) =>
      inStages(deps, order, signal, async (copy, hasLarger) =>
        attempt(await trialDatabaseOf(copy, order.state.stateId, timers), hasLarger),
      ),
    onLoadedDump: (order, signal, work) => withLoadedDump(deps, order, signal, work),
    onEmptyDatabase: (...asked) => withEmptyDatabase(deps, ...asked),
    async productOf(state) {
      const url = await servers.adminUrl(state);
      return url.ok ? orRefusal(async () => ok(`postgres:${await inSession(url.value, majorOf, LIVE_SESSION)}`)) : url;
    },
    remedyFor: remedyForExtension,
    migrationOf: (grant, directory) => liveDatabaseOf(servers, grant, directory),
    undoOf: (state) => new DatabaseUndo(deps, state),
  };
}
