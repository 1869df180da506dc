import { join } from 'node:path';
import type { VerifiedBackup } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { unlinkIfThere } from '../../system/files.ts';
import { dumpNameOf, restoresOnly, restoringOnly, stateOf } from '../backups/stores.ts';
import type { LoadOrder } from '../store/port.ts';
import type { ServerStorePort } from '../store/server-port.ts';
import { readBareDump } from './bare-dump.ts';
import { remedyForExtension, whyExtensionLost } from './extensions.ts';
import { LiveDatabase } from './live-database.ts';
import { withEmptyDatabase } from './rehearsal/empty-database.ts';
import { withLoadedDump } from './rehearsal/from-backup.ts';
import type { DatabaseDeps } from './rehearsal/source.ts';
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
      load(new DatabaseRestore(servers, stateOf(order.plan), order.id), order, backup, signal),
    drop: (state) => servers.drop(state),
    urlOf: (state, login) => servers.urlOf(state, login),
    readDump: readBareDump,
    restoreOf: (state, id) => new DatabaseRestore(servers, state, id),
    sweep: (state) => dropIncoming(servers, state),
    lockOutAll: (state) => servers.lockOutAll(state),
    onTrialCopy: (order, signal, attempt) =>
      inStages(deps, order, signal, async (copy, hasLarger) =>
        attempt(await trialDatabaseOf(copy, order.state.stateId, timers), hasLarger),
      ),
    onLoadedDump: (order, signal, work) => withLoadedDump(deps, order, signal, work),
    onEmptyDatabase: (...asked) => withEmptyDatabase(deps, ...asked),
    remedyFor: remedyForExtension,
    migrationOf: (grant, directory) => new LiveDatabase(servers, grant, directory),
    undoOf: (state) => new DatabaseUndo(deps, state),
  };
}

async function load(
  database: DatabaseRestore,
  order: LoadOrder,
  backup: VerifiedBackup,
  signal: AbortSignal,
): Promise<Outcome<VerifiedBackup>> {
  const isBare = restoresOnly('database', backup);
  const surviving = order.keepsDatabase === true && !isBare ? await database.survivingSchema() : ok(null);
  if (!surviving.ok) return surviving;
  if (surviving.value !== null) {
    const warnings = [...(backup.warnings ?? []), 'The server still has the database, so Idunn kept it.'];
    return ok({ ...backup, digest: restoringOnly('files', backup.digest), stateSchema: surviving.value, warnings });
  }
  const sessions = await database.checkSessions();
  if (!sessions.ok) return sessions;
  const unpacked = join(order.unpacked, dumpNameOf('postgres'));
  const hasDump = order.manifest?.stores.some(({ kind }) => kind === 'postgres');
  const loaded = await database.load(isBare ? order.file : hasDump ? unpacked : null, signal);
  await unlinkIfThere(unpacked);
  if (!loaded.ok) return loaded;
  const warnings = [...(backup.warnings ?? []), ...loaded.value];
  return ok({ ...backup, ...(warnings.length > 0 && { warnings }) });
}
