import { basename } from 'node:path';
import type { EngineApi } from '@idunn/authority';
import type { BackupAnswer } from '@idunn/client';
import type { BackupFile } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import { nextTime } from '@idunn/release';
import type { BackupParts, OffsiteParts } from '../api/deps.ts';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import { composeOffsite } from '../offsite/compose.ts';
import { localBackup } from '../offsite/local.ts';
import { isCovered } from '../offsite/settings.ts';
import type { OffsiteUploader } from '../offsite/uploader.ts';
import { BackupKeeper } from './manager.ts';
import { BackupScheduler } from './scheduler.ts';
import { scheduledSettings } from './settings.ts';

/** The backups of a fleet: the API's parts, and the scheduler, which starts at its first `look`. */
export function composeBackups(
  context: DaemonContext,
  drivers: Drivers,
  engine: EngineApi,
): {
  readonly parts: BackupParts;
  readonly scheduler: BackupScheduler;
  readonly offsite: OffsiteParts;
  readonly uploader: OffsiteUploader;
  /** Call it when a transaction has ended. If the machine is silent, its agent cleans up at its next start. */
  readonly discard: (target: string, transaction: string) => void;
} {
  const { fleet, machine } = context;
  const keeper = new BackupKeeper(context, drivers, engine);
  const look = (): void => scheduler.look();
  const settingsOf = (target: string) => scheduledSettings(keeper.settingsOf(target), fleet.last.fleet, target);
  const prune = async (target: string, newest: string, settings = settingsOf(target)): Promise<void> => {
    uploader.taken();
    // An invalid binding may belong to a target whose backups go to the bucket.
    const now = fleet.last.fleet;
    const goes = now.offsite !== undefined && (isCovered(now, target) || !now.bindings.has(target));
    const own = goes ? (await keeper.scheduled(target, settings)).map(localBackup) : [];
    const awaited = uploader.awaited(own).map(({ file }) => file);
    await keeper.prune(target, settings, newest, 'scheduled', awaited);
  };
  const { parts: offsite, uploader } = composeOffsite(context, { ...drivers, keeper, look, prune }, engine);
  const scheduler: BackupScheduler = new BackupScheduler({
    keeper: {
      settingsOf,
      isSilent: (machine) => keeper.isSilent(machine),
      servedPlan: (target) => keeper.servedPlan(target),
      scheduled: (target, settings) => keeper.scheduled(target, settings),
      take: (...order) => keeper.take(...order),
      prune: (target, settings, newest) => prune(target, newest, settings),
    },
    settled: () => uploader.look(),
    targets: () => fleet.last.validity,
    report: (...said) => engine.reportBackups(...said),
    clock: machine.clock,
    timers: machine.timers,
    log: (text) => context.log.warn({ part: 'backups' }, text),
  });
  const parts: BackupParts = {
    async take({ target, to }, by, signal) {
      // If the binding is invalid, its backup directory is unknown.
      const bound = to === undefined ? await fleet.readFor(target) : ok(null);
      if (!bound.ok) return bound;
      const taken = await keeper.take({ target, kind: 'manual', by, to }, signal);
      uploader.taken();
      uploader.look();
      return answered(taken);
    },
    check: async (target, file, signal) => answered(await keeper.check(target, file, signal)),
    async list(target) {
      const bound = await fleet.readFor(target);
      if (!bound.ok) return bound;
      scheduler.look();
      const settings = settingsOf(target);
      const listed = await keeper.list(target, settings);
      if (!listed.ok) return listed;
      const { schedule, keep } = settings;
      const nextMs = schedule === null ? null : nextTime(schedule, machine.clock.wallMs());
      const nextAt = nextMs === null ? null : new Date(nextMs).toISOString();
      return ok({
        schema: 'idunn.backups/v1',
        target,
        directory: listed.value.directory,
        schedule: schedule === null ? null : { ...schedule, keep, nextAt },
        backups: listed.value.backups.map((one) => {
          const isThere = uploader.holds(basename(one.file));
          return { ...answerOf(one), ...(isThere === null ? {} : { offsite: isThere }) };
        }),
        unreadable: [...listed.value.unreadable],
      });
    },
  };
  const discard = (target: string, transaction: string): void =>
    void drivers.hosts
      .on(engine.machineOf(target))
      .backups?.discard(transaction)
      .catch(() => {});
  return { parts, scheduler, offsite, uploader, discard };
}

function answerOf({ manifest: whole, ...file }: BackupFile): BackupAnswer {
  const { losses: _, rows: __, ...manifest } = whole;
  return {
    ...manifest,
    schema: 'idunn.backup/v1',
    ...file,
  };
}

const answered = (outcome: Outcome<BackupFile>): Outcome<BackupAnswer> =>
  outcome.ok ? ok(answerOf(outcome.value)) : outcome;
