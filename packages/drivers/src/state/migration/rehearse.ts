import { randomUUID } from 'node:crypto';
import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { traitsOf } from '@idunn/release';
import { backUpFor, prepareFor } from '../backups/before-migration.ts';
import { whyImmovable } from '../backups/obstacles.ts';
import { stateOf } from '../backups/restore.ts';
import type { RowCounts } from '../copy/copy-orders.ts';
import { inspectRoot } from '../sqlite-lease/store-file.ts';
import { serverFor } from '../store/stores.ts';
import { orWithoutOverlays } from '../trial/fallback.ts';
import type { TrialCopy } from '../trial/trial-copy.ts';
import type { MigrationDeps } from './deps.ts';
import { onCopyOfFiles } from './files-copy.ts';
import { emptiedSince, warnOfEmptied } from './findings.ts';
import { type CopyRun, migrateCopy } from './migrate-copy.ts';
import { rehearseDatabase } from './rehearse-database.ts';
import { NO_START, startOnCopy } from './start-on-copy.ts';
import { databaseUndoOf, withFiles } from './undo.ts';

/**
 * Takes a backup, migrates a copy of the state, and starts a gated program on that copy. The expected gap is the
 * time of the steps that will run between fence and grant.
 */
export async function rehearseChange(
  deps: MigrationDeps,
  change: StateChange,
  signal: AbortSignal,
): Promise<Outcome<MigrationRehearsal>> {
  const { backup, clock } = deps;
  const { plan, from } = change;
  const { target } = plan;
  const state = stateOf(plan);
  const root = inspectRoot(state.root);
  if (!root.ok) return root;
  const directory = await deps.directoryOf(target, change.backupRoot);
  const closed = await access(directory, constants.W_OK).then(() => null, messageOf);
  if (closed !== null) return refused(refusal('backup-unwritable', `${directory} cannot be written: ${closed}.`));
  await backgroundWork.getStore()?.addDisk(directory);
  const server = serverFor(deps.servers, state);
  if (traitsOf(state).comparesEveryRelease) {
    // An earlier deployment may have failed to drop its clone.
    if (change.incumbent !== undefined) await server?.undoOf(state).discard();
    const rehearsed = await rehearseDatabase(deps, server, change, signal);
    if (!rehearsed.ok) return rehearsed;
    const { backsUpEveryRelease } = traitsOf(state);
    const isBackedUp = rehearsed.value.database?.changesState || backsUpEveryRelease || from !== state.schema;
    if (!isBackedUp) return rehearsed;
    const prepared = await prepareFor(backup, plan, directory, signal);
    return prepared.ok ? withOutlook(deps, change, rehearsed.value) : prepared;
  }
  const prepared = await prepareFor(backup, plan, directory, signal);
  if (!prepared.ok) return prepared;
  const id = `rehearsal-${randomUUID()}`;
  const kept = await backup.inTurn(state.root, () => backup.scratch.begin(`${id}-files`));
  try {
    const order = { id, directory: kept, preparedIn: directory, atMs: clock.wallMs(), revision: plan.source.commit };
    const beganMs = clock.monotonicMs();
    const taken = await backUpFor(backup, { plan, from, keepsSchema: false }, order, signal);
    if (!taken.ok) return taken;
    const backupMs = clock.monotonicMs() - beganMs;
    // A failed migration is undone by a restore.
    const immovable = whyImmovable(state);
    if (immovable !== null) return refused(immovable);
    const wasSound = taken.value.manifest.warnings === undefined;
    const trial = { id, log: join(kept, 'migration.log'), wasSound };
    const isFresh = change.migrations.length === 0;
    const tried = await orWithoutOverlays(signal, (overlayUse) =>
      onCopyOfFiles(deps, { id, change, overlayUse, isFresh }, signal, (copy, owned) =>
        tryOnCopy(deps, { ...trial, change: owned, copy, rows: taken.value.manifest.rows ?? {} }, signal),
      ),
    );
    if (!tried.ok) return tried;
    const undo = withFiles(deps, state, taken.value.manifest);
    return ok({ ...tried.value, undo, expectedGapMs: Math.ceil(backupMs + tried.value.expectedGapMs) });
  } finally {
    for (const name of [id, `${id}-files`]) await backup.scratch.end(name);
  }
}

/** Without an incumbent, nothing stops, and the database may not exist yet. */
async function withOutlook(
  deps: MigrationDeps,
  { plan, incumbent }: StateChange,
  rehearsed: MigrationRehearsal,
): Promise<Outcome<MigrationRehearsal>> {
  const state = stateOf(plan);
  const database = databaseUndoOf(deps, state);
  if (database === null) return ok({ ...rehearsed, undo: withFiles(deps, state, null) });
  if (incumbent === undefined) return ok(rehearsed);
  const found = await database.outlook();
  if (!found.ok) return found;
  const { prepareMs, ...outlook } = found.value;
  const undo = withFiles(deps, state, null, outlook);
  return ok({ ...rehearsed, undo, expectedGapMs: rehearsed.expectedGapMs + prepareMs });
}

async function tryOnCopy(
  deps: MigrationDeps,
  run: CopyRun & { readonly copy: TrialCopy; readonly rows: RowCounts },
  signal: AbortSignal,
): Promise<Outcome<MigrationRehearsal>> {
  const { id, change, copy } = run;
  const { target, launch, health, rehearsal } = change.plan;
  const migrated = await migrateCopy(deps, run, signal);
  if (!migrated.ok) return migrated;
  const build = { requestId: id, target, release: change.release, launch, health, state: stateOf(change.plan) };
  const started =
    rehearsal === null ? ok(NO_START) : await startOnCopy(deps, { ...build, rehearsal, migrated: copy }, signal);
  if (!started.ok) return started;
  // A copy that warns may have had no rows to begin with.
  const emptied = emptiedSince(copy.warnings.length === 0 ? run.rows : {}, migrated.value.rows);
  const warnings = [...copy.warnings, ...warnOfEmptied(emptied), ...started.value.warnings];
  const { programMs } = started.value;
  return ok({
    expectedGapMs: migrated.value.tookMs + programMs,
    programMs: migrated.value.programMs + programMs,
    ...(warnings.length > 0 && { warnings }),
  });
}
