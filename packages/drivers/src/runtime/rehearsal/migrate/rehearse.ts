import { randomUUID } from 'node:crypto';
import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import { traitsOf } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import {
  type BackupManifest,
  backUpFor,
  emptiedSince,
  inspectRoot,
  prepareFor,
  serverFor,
  type TrialCopy,
  whyImmovable,
} from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import { type AddCounts, beginCounts } from '../counts.ts';
import { runOnCopy } from '../sequence.ts';
import type { MigrationDeps } from './deps.ts';
import { onCopyOfFiles } from './files-copy.ts';
import { type CopyMigrated, type CopyRun, migrateCopy } from './migrate-copy.ts';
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
  const { backup } = deps;
  const { plan, from } = change;
  const { target } = plan;
  const state = stateOf(plan);
  const root = inspectRoot(state.root);
  if (!root.ok) return root;

  const directory = await deps.directoryOf(target, change.backupRoot);
  const accessError = await access(directory, constants.W_OK).then(() => null, messageOf);
  if (accessError !== null)
    return refused(refusal('backup-unwritable', `${directory} cannot be written: ${accessError}.`));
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

  const { isSkippable, ...unskippable } = change;
  const tried = await rehearseFiles(deps, change, directory, signal);
  // A skippable change takes its backup while the copy also occupies the disk. If space ran out, try again with the
  // backup first.
  const lacksRoom = isSkippable && !tried.ok && tried.refusal.code === 'backup-no-space';
  return lacksRoom ? rehearseFiles(deps, unskippable, directory, signal) : tried;
}

type TriedBackup = Outcome<{ readonly manifest: BackupManifest; readonly tookMs: number }>;

/** A change that is tried on one copy of the files. */
interface FilesRun extends Omit<CopyRun, 'wasSound'> {
  readonly copy: TrialCopy;
  /** Takes the rehearsal's backup at the first call, and returns the same one at each later call. */
  readonly backUp: () => Promise<TriedBackup>;
  readonly addCounts: AddCounts;
}

/** Rehearses the change of a state that has only files and SQLite, and one writer at a time. */
async function rehearseFiles(
  deps: MigrationDeps,
  change: StateChange,
  preparedIn: string,
  signal: AbortSignal,
): Promise<Outcome<MigrationRehearsal>> {
  const { backup, clock } = deps;
  const { plan, from } = change;
  const state = stateOf(plan);
  const id = `rehearsal-${randomUUID()}`;
  const scratchDirectory = await backup.inTurn(state.root, () => backup.scratch.begin(`${id}-files`));

  async function tryBackup(): Promise<TriedBackup> {
    const prepared = await prepareFor(backup, plan, preparedIn, signal);
    if (!prepared.ok) return prepared;
    // The backup needs its own scratch directory, because the copy may be in use under `id`.
    const names = { id: `${id}-backup`, directory: scratchDirectory, preparedIn };
    const order = { ...names, atMs: clock.wallMs(), revision: plan.source.commit };
    const beganMs = clock.monotonicMs();
    const taken = await backUpFor(backup, { plan, from, keepsSchema: false }, order, signal);
    if (!taken.ok) return taken;
    // A failed migration is undone by a restore, so refuse a state whose files a restore could not move.
    const immovable = whyImmovable(state);
    if (immovable !== null) return refused(immovable);
    return ok({ manifest: taken.value.manifest, tookMs: clock.monotonicMs() - beganMs });
  }

  try {
    let taken: Promise<TriedBackup> | undefined;
    const backUp = (): Promise<TriedBackup> => (taken ??= tryBackup());
    // A skippable change needs the backup only once it has changed the copy.
    const earlyBackup = change.isSkippable ? null : await backUp();
    if (earlyBackup?.ok === false) return earlyBackup;
    const log = join(scratchDirectory, 'migration.log');
    const isFresh = change.migrations.length === 0;
    return await runOnCopy<FilesRun, CopyMigrated, MigrationRehearsal>(signal, {
      copy: ({ overlayUse }, work) =>
        onCopyOfFiles(deps, { id, change, overlayUse, isFresh }, signal, async (copy, owned) => {
          const addCounts = await beginCounts(change.replay, { copy, isMigrated: true }, signal);
          return work({ id, log, backUp, addCounts, change: owned, copy });
        }),
      migrate: (run) => migrateFiles(deps, run, signal),
      start: (run, migrated) => startOnFiles(deps, run, migrated, signal),
    });
  } finally {
    for (const name of [id, `${id}-backup`, `${id}-files`]) await backup.scratch.end(name);
  }
}

/**
 * Adds a forecast of how the migration could be undone. Without an incumbent the database server is not asked, because
 * no service stops and the database may not exist yet.
 */
async function withOutlook(
  deps: MigrationDeps,
  { plan, incumbent }: StateChange,
  rehearsed: MigrationRehearsal,
): Promise<Outcome<MigrationRehearsal>> {
  const state = stateOf(plan);
  const database = databaseUndoOf(deps, state);
  if (database === null) return ok({ ...rehearsed, undo: withFiles(deps, state, null) });
  if (incumbent === undefined) return ok(rehearsed);
  const forecast = await database.outlook();
  if (!forecast.ok) return forecast;
  const { prepareMs, ...outlook } = forecast.value;
  const undo = withFiles(deps, state, null, outlook);
  return ok({ ...rehearsed, undo, expectedGapMs: rehearsed.expectedGapMs + prepareMs });
}

/** Migrates the copy. The backup tells whether the databases were sound before the migration. */
async function migrateFiles(deps: MigrationDeps, run: FilesRun, signal: AbortSignal): Promise<Outcome<CopyMigrated>> {
  const { change, copy, backUp } = run;
  const isSound = async (): Promise<Outcome<boolean>> => {
    const taken = await backUp();
    return taken.ok ? ok(taken.value.manifest.warnings === undefined) : taken;
  };
  // `null` puts off the backup until the copy has changed. A copy with warnings is incomplete and cannot use this
  // shortcut, because the real run may change what the copy lacks.
  const soundness = change.isSkippable && copy.warnings.length === 0 ? null : await isSound();
  if (soundness?.ok === false) return soundness;
  const check = soundness === null ? { wasSound: false, onChange: isSound } : { wasSound: soundness.value };
  return migrateCopy(deps, { ...run, ...check }, signal);
}

/** Starts the new build on the migrated copy, and adds up the pause that the deployment will need. */
async function startOnFiles(
  deps: MigrationDeps,
  { id, change, copy, backUp, addCounts }: FilesRun,
  migrated: CopyMigrated,
  signal: AbortSignal,
): Promise<Outcome<MigrationRehearsal>> {
  const { replay } = change;
  const { target, launch, health, rehearsal } = change.plan;
  const state = stateOf(change.plan);
  const build = { requestId: id, target, release: change.release, launch, health, state, ...(replay && { replay }) };
  const started =
    rehearsal === null ? ok(NO_START) : await startOnCopy(deps, { ...build, rehearsal, migrated: copy }, signal);
  if (!started.ok) return started;

  const { changedNothing, tookMs, rows } = migrated;
  const taken = changedNothing ? null : await backUp();
  if (taken?.ok === false) return taken;
  // A partial copy may have lacked a table's rows from the start, so it cannot show that the migration emptied it.
  const emptied = emptiedSince((copy.warnings.length === 0 && taken?.value.manifest.rows) || {}, rows);
  const { programMs, warnings: startWarnings, ...replayed } = await addCounts(started.value);
  const warnings = [...copy.warnings, ...startWarnings];
  return ok({
    ...replayed,
    expectedGapMs: Math.ceil((taken?.value.tookMs ?? 0) + tookMs + programMs),
    programMs: migrated.programMs + programMs,
    ...(emptied.length > 0 && { emptied }),
    ...(copy.warnings.length > 0 && { isPartial: true }),
    ...(taken === null ? { changedNothing: true } : { undo: withFiles(deps, state, taken.value.manifest) }),
    ...(warnings.length > 0 && { warnings }),
  });
}
