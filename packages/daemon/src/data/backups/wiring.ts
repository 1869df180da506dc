import { basename } from 'node:path';
import type { EngineApi } from '@idunn/authority';
import type { BackupAnswer } from '@idunn/client';
import { nextTime, traitsOf } from '@idunn/config';
import { type Digest, type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type BackupFile, isUploadedBackup } from '@idunn/stores';
import type { BackupParts, OffsiteParts } from '../../access/api/deps.ts';
import type { DaemonSleep } from '../../apps/sleep/wiring.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { serversOn } from '../../hosts/machines/servers.ts';
import { localBackup } from '../offsite/local.ts';
import type { BucketKnowledge } from '../offsite/marker-ports.ts';
import { fileKeyPath, isCopiedByRestic, isCovered, isOffsite } from '../offsite/settings.ts';
import type { OffsiteUploader } from '../offsite/uploader.ts';
import { wireOffsite } from '../offsite/wiring.ts';
import { awaitRestore } from './await-restore.ts';
import { fetchFromAgent } from './from-agent.ts';
import { BackupKeeper } from './manager.ts';
import { BackupScheduler } from './scheduler.ts';
import { scheduledSettings } from './settings.ts';
import { trialsByFile } from './trial-record.ts';
import { BackupTrials } from './trials.ts';
import { partsOfBackup, partsOfListing, withPartsBeside } from './with-parts.ts';

/** The backups of a fleet: the API's parts, and the scheduler, which starts at its first `look`. */
export function wireBackups(
  context: DaemonContext,
  drivers: Drivers,
  engine: EngineApi,
  { whileAwake }: Pick<DaemonSleep, 'whileAwake'>,
  bucket: BucketKnowledge,
  warn: (target: string, warnings: readonly string[]) => void,
): {
  readonly parts: BackupParts;
  readonly scheduler: BackupScheduler;
  readonly trials: BackupTrials;
  readonly offsite: OffsiteParts;
  readonly uploader: OffsiteUploader;
  /** Call it when a transaction has ended. If the machine is silent, its agent cleans up at its next start. */
  readonly discard: (target: string, transaction: string) => void;
} {
  const { fleet, machine } = context;
  const keeper = new BackupKeeper(context, drivers, engine);
  async function whenReady<T>(target: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    await awaitRestore(context, engine, target, signal);
    return whileAwake(target, work);
  }
  const take: BackupKeeper['take'] = (order, signal, settings) =>
    whenReady(order.target, signal, () => keeper.take(order, signal, settings));
  const look = (): void => scheduler.look();
  const settingsOf = (target: string) => scheduledSettings(keeper.settingsOf(target), fleet.last.fleet, target);
  const prune = async (target: string, newest: string, settings = settingsOf(target)): Promise<void> => {
    uploader.taken();
    // Keep backups that await their upload. A target with an invalid binding is assumed to go to the bucket too.
    const currentFleet = fleet.last.fleet;
    const isUploaded = isCovered(currentFleet, target) && !isCopiedByRestic(currentFleet, target);
    const goesOffsite = currentFleet.offsite !== undefined && (isUploaded || !currentFleet.bindings.has(target));
    const scheduled = goesOffsite ? (await keeper.scheduled(target, settings)).map(localBackup) : [];
    const awaited = uploader.awaited(scheduled).map(({ file }) => file);
    await keeper.prune(target, settings, newest, 'scheduled', awaited);
    await keeper.pruneSnapshots(target, settings);
  };

  const offsiteDeps = { ...drivers, ...bucket, keeper, look, prune, whenReady };
  const { parts: offsite, uploader, tryCopy } = wireOffsite(context, offsiteDeps, engine);
  const log = (text: string): void => context.log.warn({ part: 'backups' }, text);
  const trialContext = {
    context,
    hosts: drivers.hosts,
    keeper,
    tryCopy,
    permit: (build: Digest) => engine.releases.permit(build),
  };
  const trials = new BackupTrials({
    store: context.store,
    run: async (...args) => (await import('./trial-runs.ts')).runTrial(trialContext, ...args),
    isBusy: () => uploader.isWorking,
    changed: look,
    timers: machine.timers,
    log,
  });

  const scheduler: BackupScheduler = new BackupScheduler({
    trials,
    keeper: {
      settingsOf,
      isSilent: (machine) => keeper.isSilent(machine),
      // New backups of a service that was restored elsewhere would only displace its last good ones.
      servedPlan: async (target) => (bucket.watch.markerOf(target) ? null : keeper.servedPlan(target)),
      scheduled: (target, settings) => keeper.scheduled(target, settings),
      take,
      prune: (target, settings, newest) => prune(target, newest, settings),
    },
    warn,
    settled: () => uploader.look(),
    targets: () => fleet.last.validity,
    report: (...args) => engine.reportBackups(...args),
    clock: machine.clock,
    timers: machine.timers,
    log,
  });

  const describeBackup = (
    { manifest: fullManifest, file, bytes }: BackupFile,
    snapshots: readonly BackupFile[],
  ): BackupAnswer => {
    const { losses: _, rows: __, generatedSecrets: ___, project, ...manifest } = fullManifest;
    const parts = partsOfBackup(fleet.last.fleet, fullManifest, snapshots);
    const projectFields = project && {
      project: { images: project.images, unprotected: project.unprotected, frozenMs: project.frozenMs },
    };
    const uploaded = isUploadedBackup(file) && { isUploaded: true as const };
    return { ...manifest, schema: 'idunn.backup/v1', file, bytes, ...parts, ...projectFields, ...uploaded };
  };
  const describeOutcome = async (outcome: Outcome<BackupFile>): Promise<Outcome<BackupAnswer>> =>
    outcome.ok ? ok(describeBackup(outcome.value, await keeper.snapshotsOf(outcome.value.manifest.target))) : outcome;

  const parts: BackupParts = {
    async take({ target, to }, by, signal) {
      const name = engine.machineOf(target);
      const agentBackups = context.machines.entry(name) === null ? undefined : drivers.hosts.on(name).backups;
      if (agentBackups !== undefined && to?.startsWith(`${context.directories.cache}/`)) {
        const onAgent = await describeOutcome(await take({ target, kind: 'manual', by }, signal));
        return onAgent.ok
          ? fetchFromAgent(agentBackups, onAgent.value, { machine: name, directory: to }, signal)
          : onAgent;
      }
      // If the binding is invalid, its backup directory is unknown.
      const bound = to === undefined ? await fleet.readFor(target) : ok(null);
      if (!bound.ok) return bound;
      const taken = await take({ target, kind: 'manual', by, to }, signal);
      uploader.taken();
      uploader.look();
      const answer = await describeOutcome(taken);
      if (!answer.ok || to === undefined) return answer;
      return withPartsBeside(serversOn(drivers.hosts, name), answer.value);
    },
    check: async (target, file, signal) => describeOutcome(await keeper.check(target, file, signal)),
    try: (...args) => trials.try(...args),
    open: async (...args) => (await import('./trial-runs.ts')).runOpening(trialContext, ...args),
    trialOf: (target) => trials.statusOf(target),
    async list(target) {
      const bound = await fleet.readFor(target);
      if (!bound.ok) return bound;
      scheduler.look();
      const settings = settingsOf(target);
      const listed = await keeper.list(target, settings);
      if (!listed.ok) return listed;
      const { schedule, keep } = settings;
      const snapshots = await keeper.snapshotsOf(target);
      const tried = await trialsByFile(context.store, target, trials.statusOf(target));
      const nextMs = schedule === null ? null : nextTime(schedule, machine.clock.wallMs());
      const nextAt = nextMs === null ? null : new Date(nextMs).toISOString();
      // The copy that a restore keeps has only the outside places that it has overwritten.
      const newest = listed.value.backups.find(({ manifest }) => manifest.kind !== 'replaced')?.manifest.project;
      const { unprotected } = newest ?? traitsOf((await keeper.servedPlan(target))?.state);
      const hasOwnOffsiteCopies = isCopiedByRestic(fleet.last.fleet, target);
      return ok({
        schema: 'idunn.backups/v1',
        target,
        directory: listed.value.directory,
        schedule: schedule === null ? null : { ...schedule, keep, nextAt },
        ...partsOfListing(fleet.last.fleet, target),
        hasOffsite: isOffsite(fleet.last.fleet, target),
        ...(hasOwnOffsiteCopies && { hasOwnOffsiteCopies }),
        ...(unprotected.length > 0 && { unprotected: [...unprotected] }),
        backups: listed.value.backups.map((backup) => {
          const isInBucket = hasOwnOffsiteCopies ? null : uploader.holds(basename(backup.file));
          const trial = tried.get(backup.file);
          return {
            ...describeBackup(backup, snapshots),
            ...(trial && { trial }),
            ...(isInBucket === null ? {} : { offsite: isInBucket }),
          };
        }),
        unreadable: [...listed.value.unreadable],
      });
    },
  };

  async function forgetIfGone(target: string): Promise<void> {
    if ((await keeper.servedPlan(target)) !== null) return;
    await Promise.all([trials.forget(target), removeTree(fileKeyPath(context.directories.state, target))]);
  }
  async function deleteUnused(target: string, transaction: string): Promise<void> {
    const endedAt = new Date(machine.clock.wallMs()).toISOString();
    const ended = await engine.transaction(transaction);
    if (ended !== null) await keeper.deleteUnused(target, ended, endedAt);
  }
  const discard = (target: string, transaction: string): void => {
    const { backups } = drivers.hosts.on(engine.machineOf(target));
    void Promise.allSettled([backups?.discard(transaction), forgetIfGone(target), deleteUnused(target, transaction)]);
  };
  return { parts, scheduler, trials, offsite, uploader, discard };
}
