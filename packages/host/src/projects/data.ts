// Sends the snapshots, backups and restores of Compose projects to their driver, and all others to the usual one.
import type { MigrationPort, RestorePort } from '@idunn/authority';
import { type Plan, projectOf, type StateContract } from '@idunn/config';
import type { BackupTrialRunner } from '@idunn/drivers';
import { messageOf, type Outcome, ok } from '@idunn/kernel';
import type { SqliteLease } from '@idunn/stores';
import { directoryFinder, type OpenedBackups } from '../backups/backups.ts';
import type { HostBackups } from '../backups/port.ts';
import type { openMigration } from '../migration/migration.ts';
import type { HostOptions } from '../options.ts';
import type { HostUpkeep } from '../upkeep/port.ts';
import type { Projects } from './projects.ts';

/**
 * How long a new daemon waits before it packs snapshots. It first finishes its predecessor's deployments, and undoing
 * one of those is quicker from an unpacked snapshot.
 */
const PACK_AFTER_START_MS = 60_000;

type Migrations = ReturnType<typeof openMigration>;

export interface ProjectData {
  readonly backups: HostBackups;
  readonly restore: RestorePort;
  migration(usual: Migrations): Migrations;
  /** A removal first packs the backups that wait for it, and deletes the project's plain copy. */
  upkeep(usual: HostUpkeep): HostUpkeep;
  close(): void;
}

const isProject = ({ plan }: { readonly plan: Plan }): boolean => projectOf(plan.launch) !== null;

/** Opens the ports for projects' data. Containers that a dead daemon left frozen are thawed first (C3). */
export function openProjectData(
  projects: Projects,
  { directories, timers, warn }: Pick<HostOptions, 'directories' | 'timers' | 'warn'>,
  { backups, restore, driver: backup, takeFrom }: OpenedBackups,
  lease: SqliteLease,
): ProjectData {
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

  /** Reads a backup, which may have to be packed first. */
  async function reading<T>(
    target: string,
    state: StateContract | null,
    file: string,
    signal: AbortSignal,
    read: () => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const packed =
      state?.project === undefined ? ok(null) : await (await load()).store.packWaiting(target, signal, file);
    return packed.ok ? read() : packed;
  }

  async function dropSnapshot(target: string, state: StateContract | undefined): Promise<void> {
    if (state?.project !== undefined) await (await load()).store.dropSnapshot(target, state);
  }

  function migration(usual: Migrations): Migrations {
    const trials: BackupTrialRunner = {
      tryOut: (request, signal) =>
        isProject(request)
          ? load().then(({ driver, store }) => driver.tryProjectBackup(store, request, signal))
          : usual.trials.tryOut(request, signal),
      open: (request, signal, use) =>
        reading(request.plan.target, request.plan.state, request.file, signal, () =>
          usual.trials.open(request, signal, use),
        ),
    };
    // A grant without migrations asks for a fresh root, which the usual driver makes.
    const isSnapshot = (grant: Parameters<MigrationPort['run']>[0]): boolean =>
      isProject(grant) && (grant.migrations.length > 0 || grant.upgrades !== undefined);
    const port: Required<MigrationPort> = {
      async rehearse(change, signal, progress) {
        if (!isProject(change)) return usual.rehearse(change, signal, progress);
        const { driver, context, snapshots } = await load();
        const moving = await driver.rehearseMoveIn(context, change, signal, progress);
        if (moving !== null) return moving;
        const rehearsed = await driver.rehearseProject(context, change, signal, progress);
        return rehearsed.ok ? snapshots.prepare(change, rehearsed.value, signal, progress) : rehearsed;
      },
      replay: (change, signal) =>
        isProject(change)
          ? load().then(({ driver, context }) => driver.replayProject(context, change, signal))
          : usual.replay(change, signal),
      backUp: (grant, signal) =>
        isProject(grant)
          ? load().then(({ snapshots }) => snapshots.backUp(grant, signal))
          : usual.backUp(grant, signal),
      run: (grant, signal) =>
        isSnapshot(grant) ? load().then(({ snapshots }) => snapshots.run(grant, signal)) : usual.run(grant, signal),
      revoke: (grant) =>
        isSnapshot(grant) ? load().then(({ snapshots }) => snapshots.revoke(grant)) : usual.revoke(grant),
      isUnchanged: (grant) =>
        isProject(grant) ? load().then(({ snapshots }) => snapshots.isUnchanged(grant)) : usual.isUnchanged(grant),
      whyUnshared: (plan, signal) => usual.whyUnshared(plan, signal),
      discardUndo: (grant) => usual.discardUndo(grant),
      moveIn: (request, signal) => load().then(({ driver, context }) => driver.moveIn(context, request, signal)),
    };
    const scrubBackup: Migrations['scrubBackup'] = (request, ...rest) =>
      isProject(request)
        ? load().then(({ driver, store }) => driver.projectScrubber(store)(request, ...rest))
        : usual.scrubBackup(request, ...rest);
    return { ...port, trials, scrubBackup, runningBy: (tasks) => usual.runningBy(tasks) };
  }

  return {
    migration,
    backups: {
      ...backups,
      take(request, signal) {
        if (request.state.project === undefined) return backups.take(request, signal);
        // The backup must join the queue at once, so that a later deployment waits for it. The driver is therefore
        // loaded only when the backup's turn comes.
        const { release, ...rest } = request;
        return takeFrom(
          { snapshot: async (...asked) => (await load()).store.storeOf(release).snapshot(...asked) },
          rest,
          signal,
        );
      },
      check: (target, request, signal) =>
        reading(target, request.state, request.file, signal, () => backups.check(target, request, signal)),
      async *read(target, file) {
        const store = projects.has(target) ? (await load()).store : undefined;
        const packed = await store?.packWaiting(target, new AbortController().signal, file);
        if (packed?.ok === false) throw new Error(packed.refusal.reason);
        yield* backups.read(target, file);
      },
      discard(transaction) {
        packLater(transaction);
        return backups.discard(transaction);
      },
    },
    restore: {
      verify: (request, signal) =>
        reading(request.plan.target, request.plan.state, request.file, signal, () => restore.verify(request, signal)),
      replace: (request, signal) =>
        isProject(request)
          ? load().then(({ driver, store }) => driver.replaceProjectData(store, request, signal))
          : restore.replace(request, signal),
    },
    upkeep: (usual) => ({
      ...usual,
      removeState: (target, state) => dropSnapshot(target, state).then(() => usual.removeState(target, state)),
      removeFiles: (target, files) => dropSnapshot(target, files.state).then(() => usual.removeFiles(target, files)),
    }),
    close() {
      withdraw?.();
      void opening?.then(
        ({ store }) => store.close(),
        () => {},
      );
    },
  };
}
