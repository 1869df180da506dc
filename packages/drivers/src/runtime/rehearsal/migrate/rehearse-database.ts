import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import { type Plan, type RehearsalContract, traitsOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { bounded, emptiedSince, type ServerStorePort, type TrialCopy } from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import { NEEDS_MORE_ROWS, runOnCopy, type SequenceAttempt, type WorkOnCopy } from '../sequence.ts';
import type { MigrationDeps } from './deps.ts';
import { fingerprintOf, onCopyOfFiles } from './files-copy.ts';
import { migrateCopy } from './migrate-copy.ts';
import { type FilesCompared, NO_SERVER, type TrialServer, watchSharedFiles } from './rehearse-sharing.ts';
import { type StartOnCopy, startOnCopy } from './start-on-copy.ts';
import { checkDatabases } from './stores.ts';
import { programStepsOf } from './tasks.ts';

/**
 * Estimates how long a backup takes to dump, compress and read back. This rehearsal takes no backup that it could time.
 */
const BACKUP = { fixedMs: 500, bytesPerMs: 40_000 } as const;

/** One attempt of the rehearsal, on one copy of the database and of the files. */
interface DatabaseRun extends Pick<SequenceAttempt, 'hasLarger'> {
  readonly deps: MigrationDeps;
  readonly id: string;
  readonly change: StateChange;
  /** The copy of the database, on a temporary server. `NO_SERVER` if the service has only files. */
  readonly database: TrialServer;
  readonly files: TrialCopy;
  /** How long it took to copy the files. */
  readonly filesMs: number;
  readonly signal: AbortSignal;
  /** How long the service's own programs have run, in all attempts so far. */
  readonly spent: { programMs: number };
}

/** Migrates a copy of database and files, starts the new build on it, and finds out whether the old build survives. */
export function rehearseDatabase(
  deps: MigrationDeps,
  server: ServerStorePort | null,
  change: StateChange,
  signal: AbortSignal,
): Promise<Outcome<MigrationRehearsal>> {
  const state = stateOf(change.plan);
  const rehearsal = rehearsalOf(change.plan);
  const spent = { programMs: 0 };
  return runOnCopy<DatabaseRun, WatchedMigration, MigrationRehearsal>(signal, {
    server: server && { store: server, state, rehearsal },
    copy: (attempt, work) => withCopyOfFiles({ deps, change, signal, spent }, attempt, work),
    migrate: watchAndMigrate,
    start: startAndCompare,
  });
}

/** Adds a copy of the files to the attempt's copy of the database, and removes it after `work`. */
async function withCopyOfFiles<T>(
  common: Pick<DatabaseRun, 'deps' | 'change' | 'signal' | 'spent'>,
  { overlayUse, database, hasLarger }: SequenceAttempt,
  work: WorkOnCopy<DatabaseRun, T>,
): Promise<Outcome<T>> {
  const { deps, change, signal } = common;
  const { backup, clock } = deps;
  const id = `rehearsal-${randomUUID()}`;
  try {
    // `inTurn` takes a lock, and first waits for the clean-up of the scratch directory. This lock has its own name, so
    // it waits for no backup.
    await backup.inTurn(id, () => backup.scratch.begin(`${id}-files`));
    const beganMs = clock.monotonicMs();
    return await onCopyOfFiles(deps, { id, change, overlayUse }, signal, (files, owned) => {
      const filesMs = Math.round(clock.monotonicMs() - beganMs);
      return work({ ...common, id, change: owned, database: database ?? NO_SERVER, hasLarger, files, filesMs });
    });
  } finally {
    for (const name of [id, `${id}-files`]) await backup.scratch.end(name);
  }
}

interface WatchedMigration extends Migrated {
  /** Tells what has happened to the shared files since before the migration. */
  readonly compareFiles: () => Promise<FilesCompared>;
}

async function watchAndMigrate(run: DatabaseRun): Promise<Outcome<WatchedMigration>> {
  const compareFiles = await watchSharedFiles(run);
  if (!compareFiles.ok) return compareFiles;
  const migrated = await migrate(run);
  return migrated.ok ? ok({ ...migrated.value, compareFiles: compareFiles.value }) : migrated;
}

/**
 * Starts the new build, and compares the copy with what it was before. The copy may lack the rows of large tables. If
 * the database has changed and a fuller copy is possible (`hasLarger`), this returns `NEEDS_MORE_ROWS` to get one.
 */
async function startAndCompare(
  run: DatabaseRun,
  migrated: WatchedMigration,
): Promise<Outcome<MigrationRehearsal | null>> {
  const { change, database, hasLarger, files, signal } = run;
  const { migrationMs, changesDatabase, changesFiles, compareFiles } = migrated;
  if (changesDatabase && hasLarger) return NEEDS_MORE_ROWS;

  const endStart = await watchStart(run);
  const started = await start(run, change);
  if (!started.ok) return started;
  const hasMigrated = await endStart();
  const { changes: serverChanges, breaksOld: serverBreaks, breaksSinceFirst } = await database.compare();
  const isChanged = serverChanges.length > 0 || hasMigrated;
  if (isChanged && hasLarger) return NEEDS_MORE_ROWS;

  // `unshared` is the reason why two builds cannot write to the files at once, or `null`.
  const { unshared, ...shared } = await compareFiles();
  const knownBreaks = [...serverBreaks, ...shared.breaks];
  const changesState = changesDatabase || changesFiles || isChanged || shared.isChanged;
  // `breaksOld` lists why the old build would fail on the changed data. That build is started to find out only if the
  // state changed and nothing has ruled out an overlap yet.
  const breaksOld =
    changesState && knownBreaks.length === 0 && unshared === null ? await tryIncumbent(run) : knownBreaks;
  signal.throwIfAborted();

  const state = stateOf(change.plan);
  const { mayOverlap, backsUpEveryRelease } = traitsOf(state);
  const stopsService = breaksOld.length > 0 || unshared !== null || !mayOverlap || change.from !== state.schema;
  // If the migration will stop the service, refuse now in case the live database is too busy for it.
  const busy =
    serverChanges.length > 0 && change.incumbent !== undefined && stopsService ? await database.whyBusy() : null;
  if (busy !== null) return refused(busy);

  const isBackedUp = changesState || backsUpEveryRelease;
  const backupMs = BACKUP.fixedMs + (database.liveBytes + files.bytes) / BACKUP.bytesPerMs;
  const emptied = changesState ? [...(await database.emptiedTables()), ...migrated.emptied] : [];
  const databaseWarnings = [...(changesState ? database.warnings : []), ...(await database.differences())];
  const warnings = [...files.warnings, ...databaseWarnings, ...started.value.warnings];
  // A version that leaves the database as it is needs none of the rows that the copy lacks.
  const isPartial = files.warnings.length > 0 || ((changesDatabase || isChanged) && database.leftOut.length > 0);
  const breaksNew = await breaksSinceFirst(change.release);
  return ok({
    expectedGapMs: Math.ceil((isBackedUp ? backupMs : 0) + migrationMs + started.value.programMs),
    programMs: run.spent.programMs,
    database: {
      copiedBytes: database === NO_SERVER ? files.bytes : database.copiedBytes,
      copyMs: database === NO_SERVER ? run.filesMs : database.copyMs,
      leftOut: bounded(database.leftOut),
      migrationMs,
      changesState,
      changes: bounded([...serverChanges, ...shared.changes]),
      breaksOld: bounded(breaksOld),
      breaksNew: change.release === change.incumbent?.release ? [] : bounded(breaksNew),
      ...(unshared !== null && change.incumbent && { unshared: bounded([unshared]).join() }),
    },
    ...(emptied.length > 0 && { emptied }),
    ...(started.value.unsaved && { unsaved: started.value.unsaved }),
    ...(isPartial && { isPartial }),
    ...(warnings.length > 0 && { warnings }),
  });
}

interface Migrated {
  readonly migrationMs: number;
  readonly changesDatabase: boolean;
  readonly changesFiles: boolean;
  /** The SQLite tables that had rows, and now have none. */
  readonly emptied: readonly string[];
}

async function migrate({ deps, id, change, database, files, signal, spent }: DatabaseRun): Promise<Outcome<Migrated>> {
  if (programStepsOf(change).length === 0)
    return ok({ migrationMs: 0, changesDatabase: false, changesFiles: false, emptied: [] });

  // A read of a table whose rows the copy lacks counts as a change, because the real run might then write.
  const wasActive = await database.watch('writes-or-reads-left-out');
  const runs = await deps.programs.userOf(change);
  if (!runs.ok) return runs;
  const checkOptions = { runs: runs.value, wasSound: false, isCopy: true };
  const context = deps.backup.scratch.contextOf(id, signal);
  const checked = await checkDatabases({ ...stateOf(change.plan), root: files.path }, checkOptions, context);
  if ('because' in checked) {
    return refused(
      refusal('rehearsal-failed', `The data of ${change.plan.target} cannot be used: ${checked.because}.`),
    );
  }
  // `wasSound` means that the SQLite databases passed their check before the migration.
  const wasSound = checked.kind === 'copied' && (checked.warnings ?? []).length === 0;

  const fingerprint = await fingerprintOf(files.path, undefined, change.isSkippable);
  const log = join(deps.backup.scratch.pathOf(`${id}-files`), 'migration.log');
  const ran = await migrateCopy(deps, { id, change, copy: files, log, wasSound, ...accessOf(database) }, signal);
  if (!ran.ok) return ran;
  spent.programMs += ran.value.programMs;

  // An incomplete copy counts as changed, because the real run may change what the copy lacked.
  const changesFiles =
    files.warnings.length > 0 ||
    (change.isSkippable === true && ran.value.missedLink === true) ||
    (stateOf(change.plan).stores.length > 0 &&
      fingerprint !== (await fingerprintOf(files.path, undefined, change.isSkippable)));
  const emptied = emptiedSince(checked.kind === 'copied' ? checked.rows : {}, ran.value.rows);
  return ok({ migrationMs: Math.round(ran.value.tookMs), changesDatabase: await wasActive(), changesFiles, emptied });
}

/**
 * Watches whether the build migrates as it starts. Without a release command, a write at the start may be a migration
 * of rows. Reads do not count, because every service reads its large tables, and a migration tool records its work in a
 * small one. The returned function also ends the program's sessions.
 */
async function watchStart({ change, database }: DatabaseRun): Promise<() => Promise<boolean>> {
  const { migrations = [], everyRelease = -1 } = change.plan.transition ?? {};
  if (migrations[everyRelease]?.run) return () => database.endSessions().then(() => false);
  return database.watch('writes');
}

async function start(
  { deps, id, database, files, signal, spent }: DatabaseRun,
  { plan, release }: Pick<StateChange, 'plan' | 'release'>,
): Promise<Outcome<StartOnCopy>> {
  const { target, launch, health } = plan;
  const build = { target, release, launch, health, state: stateOf(plan), rehearsal: rehearsalOf(plan) };
  const request = { ...build, requestId: id, migrated: files, ...accessOf(database) };
  const started = await startOnCopy(deps, request, signal);
  if (started.ok) spent.programMs += started.value.programMs;
  return started;
}

/**
 * Starts the old build on the migrated copy, if the two builds could overlap. Returns why it fails, or an empty list.
 */
async function tryIncumbent(run: DatabaseRun): Promise<readonly string[]> {
  const { plan, incumbent } = run.change;
  if (
    incumbent === undefined ||
    !traitsOf(incumbent.plan.state).comparesEveryRelease ||
    !traitsOf(plan.state).mayOverlap
  )
    return [];
  const started = await start(run, incumbent);
  if (started.ok) return [];
  const because = started.refusal.reason.replace(/^The rehearsal of \S+ failed: |\.$/g, '');
  return [`the old build does not start on the migrated copy: ${because}`];
}

const accessOf = ({ access }: TrialServer) => access && { database: access };

function rehearsalOf({ rehearsal }: Plan): RehearsalContract {
  if (rehearsal === null) throw new TypeError('a plan that compares every release always has a rehearsal');
  return rehearsal;
}
