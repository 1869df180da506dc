// The snapshots, backups and restores of Compose projects.
import { once } from 'node:events';
import type { MigrationGrant } from '@idunn/authority';
import type { Plan, StateContract } from '@idunn/config';
import type { ProjectAssembly } from '@idunn/drivers/compose';
import { type Digest, messageOf, type Outcome, restoreSourceOf } from '@idunn/kernel';
import { withCopyProgress } from '@idunn/kernel/helper';
import type { BackupFile, SqliteLease, StorePort } from '@idunn/stores';
import type { SnapshotRequest, TreeSnapshot } from '@idunn/stores/changes';
import { backupDirectory, directoryFinder, type OpenedBackups } from '../backups/backups.ts';
import type { WithStateCopy } from '../backups/port.ts';
import type { LinuxServiceDriver } from '../drivers/port.ts';
import type { HostOptions } from '../options.ts';
import { type ChangesPort, changesPort } from './changes.ts';
import type { Projects } from './projects.ts';

/** How long a new daemon waits before it packs snapshots. It first finishes its predecessor's deployments. */
const PACK_AFTER_START_MS = 60_000;

type DataDriver = Omit<LinuxServiceDriver, 'exec'>;

export interface ProjectData {
  /** `files` reads a packed backup and makes a fresh root. Neither needs a container. */
  driver(files: DataDriver): DataDriver;
  readonly changes: ChangesPort;
  /** Packs the backups that wait, and deletes the plain copy of the data. Call it before a removal. */
  dropSnapshot(target: string, state: StateContract | undefined): Promise<void>;
  /** Implements `Snapshots.read` for a project with this state. */
  readSnapshot<T>(
    request: SnapshotRequest & { readonly state: StateContract },
    signal: AbortSignal,
    use: (snapshot: TreeSnapshot) => Promise<T>,
  ): Promise<Outcome<T>>;
  assembleBackup(request: ProjectAssembly, signal: AbortSignal): Promise<Outcome<BackupFile>>;
  close(): void;
}

/** A grant without any step asks for a fresh root. */
const isFreshRoot = ({ migrations, upgrades }: MigrationGrant): boolean =>
  migrations.length === 0 && upgrades === undefined;

/** Opens the ports for projects' data. Containers that a dead daemon left frozen are thawed first (C3). */
export function openProjectData(
  projects: Projects,
  host: Pick<HostOptions, 'directories' | 'timers' | 'warn' | 'key' | 'machine'>,
  { driver: backup, takeFrom, withCopyFrom }: OpenedBackups,
  lease: SqliteLease,
  keepImages: () => Promise<void>,
): ProjectData {
  const { directories, timers, warn } = host;
  const report = (error: unknown): void => warn('compose', messageOf(error));
  async function open() {
    const { driver, context } = await projects.load();
    await driver.thawProjects(context).catch(report);
    const store = new driver.ProjectStore({ context, backup, lease, directoryOf: directoryFinder(directories) });
    return { driver, context, store, snapshots: new driver.ProjectSnapshots(store) };
  }
  let opening = projects.hasAny() ? open() : undefined;
  const load = () => (opening ??= open());
  const packLater = (transaction?: string): void =>
    void opening?.then(({ store }) => store.packLater(transaction), report);
  const withdraw = opening && timers.after(PACK_AFTER_START_MS, () => packLater());
  opening?.catch(report);

  /**
   * Loads the driver, and has it look at the storage that the plan writes outside its state root. A caller must
   * check `places`, unless it only reads or has stopped the service: a full disk must not hold up an undo.
   */
  async function loadFor(
    { plan, backupRoot }: { readonly plan: Plan; readonly backupRoot?: string },
    how = { isForRestore: false },
  ) {
    const loaded = await load();
    return { ...loaded, places: await loaded.driver.updatePlaces(loaded.context, { ...plan, backupRoot, ...how }) };
  }

  /** Reads a backup, which may have to be packed first. */
  async function reading<T>(
    target: string,
    file: string,
    signal: AbortSignal,
    read: () => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const packed = await (await load()).store.packWaiting(target, signal, file);
    return packed.ok ? read() : packed;
  }

  const migrationOf = (files: DataDriver['migration']): DataDriver['migration'] => ({
    async rehearse(change, signal, progress) {
      const { driver, context, snapshots, places } = await loadFor(change);
      const moving = await driver.rehearseMoveIn(context, change, signal, progress);
      if (moving !== null) return moving;
      const rehearsed = await driver.rehearseProject(context, change, signal, progress);
      return rehearsed.ok ? snapshots.prepare(change, rehearsed.value, places, signal, progress) : rehearsed;
    },
    inspect: (change, signal) =>
      loadFor(change).then(({ driver, context }) => driver.inspectProject(context, change, signal)),
    replay: (change, signal) => load().then(({ driver, context }) => driver.replayProject(context, change, signal)),
    // The pause does not wait for a measurement: the copier measures only a first copy, and the snapshot is prepared.
    backUp: (grant, signal, progress) =>
      withCopyProgress(progress, async () => (await load()).snapshots.backUp(grant, signal)),
    run: async (grant, signal) => (isFreshRoot(grant) ? files : (await load()).snapshots).run(grant, signal),
    revoke: async (grant) => (isFreshRoot(grant) ? files : (await load()).snapshots).revoke(grant),
    isUnchanged: async (grant) => (await load()).snapshots.isUnchanged(grant),
    whyUnshared: (plan, signal) => files.whyUnshared(plan, signal),
    discardUndo: (grant) => files.discardUndo(grant),
    moveIn: (request, signal) => load().then(({ driver, context }) => driver.moveIn(context, request, signal)),
  });

  // A backup must join the queue at once, so that a later deployment waits for it. The driver is therefore loaded only
  // when the backup reaches the head of the queue.
  const storeOf = (release: Digest | undefined): Pick<StorePort, 'snapshot'> => ({
    snapshot: async (...asked) => (await load()).store.storeOf(release).snapshot(...asked),
  });

  const backupsOf = (files: DataDriver['backups']): DataDriver['backups'] => ({
    async take({ release, ...request }, signal) {
      const taken = await takeFrom(storeOf(release), request, signal);
      const directory = backupDirectory(directories, request);
      if (taken.ok) void (await load()).store.unshareBackups(request.target, request.state.root, directory);
      return taken;
    },
    check: (target, request, signal) =>
      reading(target, request.file, signal, () => files.check(target, request, signal)),
    browse: (request, signal) =>
      reading(request.plan.target, request.file, signal, () =>
        loadFor(request, { isForRestore: true }).then(() => files.browse(request, signal)),
      ),
    copyPath: (request, signal) =>
      reading(request.plan.target, request.file, signal, () =>
        loadFor(request, { isForRestore: true }).then(({ places }) =>
          places.ok ? files.copyPath(request, signal) : places,
        ),
      ),
    async *read(target, file) {
      const packed = await (await load()).store.packWaiting(target, new AbortController().signal, file);
      if (!packed.ok) throw new Error(packed.refusal.reason);
      yield* files.read(target, file);
    },
    // The transaction's snapshot is no longer needed for an undo.
    discard: async (transaction) => packLater(transaction),
  });

  const withCopy: WithStateCopy = ({ release, live, ...request }, signal, use) =>
    withCopyFrom(storeOf(release))(request, signal, async (directory, facts, stop) => {
      if (live === undefined) return use(directory, facts, stop);
      const { driver, context } = await load();
      if (!(await driver.hasBuiltImages(context, live.release)) && !stop.aborted)
        await Promise.race([keepImages().catch(report), once(stop, 'abort')]);
      return driver.withBuiltImages(context, { ...live, directory }, (paths) => use(directory, facts, stop, paths));
    });

  return {
    driver: (files) => ({
      migration: migrationOf(files.migration),
      looks: { run: (...request) => load().then(({ driver, context }) => driver.lookAtProject(context, ...request)) },
      backups: backupsOf(files.backups),
      withCopy,
      trials: {
        tryOut: (request, signal) =>
          load().then(({ driver, store }) => driver.tryProjectBackup(store, request, signal)),
        open: (request, signal, use) =>
          reading(request.plan.target, request.file, signal, () => files.trials.open(request, signal, use)),
      },
      scrubBackup: (...request) => load().then(({ driver, store }) => driver.projectScrubber(store)(...request)),
      restore: {
        verify: (request, signal) =>
          reading(request.plan.target, restoreSourceOf(request.file).file, signal, () =>
            loadFor(request, { isForRestore: true }).then(({ places }) =>
              places.ok ? files.restore.verify(request, signal) : places,
            ),
          ),
        replace: (request, signal) =>
          loadFor(request, { isForRestore: true }).then(({ driver, store }) =>
            driver.replaceProjectData(store, request, signal),
          ),
      },
    }),
    changes: changesPort(host, load),
    async dropSnapshot(target, state) {
      if (state?.project !== undefined) await (await load()).store.dropSnapshot(target, state);
    },
    readSnapshot: (...request) => load().then(({ driver, store }) => driver.readProjectSnapshot(store, ...request)),
    assembleBackup: (...request) => load().then(({ driver, store }) => driver.assembleProjectBackup(store, ...request)),
    close() {
      withdraw?.();
      void opening?.then(
        ({ store }) => store.close(),
        () => {},
      );
    },
  };
}
