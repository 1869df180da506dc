import { randomUUID } from 'node:crypto';
import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { makeDirectory } from '../../system/files.ts';
import { backUpFor } from '../backups/before-migration.ts';
import { stateOf } from '../backups/restore.ts';
import { unpackedIn } from '../backups/verify.ts';
import { inspectRoot } from '../sqlite-lease/store-file.ts';
import type { MigrationDeps } from './deps.ts';
import { migrateCopy } from './migrate-copy.ts';
import { rehearseDatabase } from './rehearse-database.ts';
import { NO_START, startOnCopy } from './start-on-copy.ts';

/**
 * Takes a backup, unpacks it as a restore would, migrates that copy, and starts a gated program on it. The expected gap
 * is the time of the steps that will run between fence and grant.
 */
export async function rehearseChange(
  deps: MigrationDeps,
  change: StateChange,
  signal: AbortSignal,
): Promise<Outcome<MigrationRehearsal>> {
  const { backup, clock } = deps;
  const { plan, release, from } = change;
  const { target, launch, health, rehearsal } = plan;
  const state = stateOf(plan);
  const root = inspectRoot(state.root);
  if (!root.ok) return root;
  const directory = await deps.directoryOf(target, change.backupRoot);
  const closed = await access(directory, constants.W_OK).then(() => null, messageOf);
  if (closed !== null) return refused(refusal('backup-unwritable', `${directory} cannot be written: ${closed}.`));
  if (state.postgres !== undefined) return rehearseDatabase(deps, change, signal);
  const id = `rehearsal-${randomUUID()}`;
  const kept = await backup.inTurn(state.root, () => backup.scratch.begin(`${id}-files`));
  try {
    const order = { id, directory: kept, atMs: clock.wallMs(), revision: plan.source.commit };
    const beganMs = clock.monotonicMs();
    const taken = await backUpFor(backup, { plan, from, keepsSchema: false }, order, signal);
    if (!taken.ok) return taken;
    const backupMs = clock.monotonicMs() - beganMs;
    // Accept the backup's schema: the row of a never-written state may name an earlier candidate's.
    const accepting = { ...plan, state: { ...state, accepts: [taken.value.manifest.stateSchema] } };
    const unpacked = await backup.unpack({ id, plan: accepting, file: taken.value.file }, signal);
    if (!unpacked.ok) return unpacked;
    const isFresh = change.migrations.length === 0;
    const copy = isFresh ? join(backup.scratch.pathOf(id), 'fresh') : unpackedIn(backup.scratch, id);
    await makeDirectory(copy);
    const run = { id, change, copy, log: join(kept, 'migration.log'), wasSound: unpacked.value.warnings === undefined };
    const migrated = await migrateCopy(deps, run, signal);
    if (!migrated.ok) return migrated;
    const request = { requestId: id, target, release, launch, state, health, copyOf: copy };
    const started = rehearsal === null ? ok(NO_START) : await startOnCopy(deps, { ...request, rehearsal }, signal);
    if (!started.ok) return started;
    const { warnings, programMs } = started.value;
    return ok({
      expectedGapMs: Math.ceil(backupMs + migrated.value.tookMs + programMs),
      programMs: migrated.value.programMs + programMs,
      ...(warnings.length > 0 && { warnings }),
    });
  } finally {
    for (const name of [id, `${id}-files`]) await backup.scratch.end(name);
    backup.discard(id);
  }
}
