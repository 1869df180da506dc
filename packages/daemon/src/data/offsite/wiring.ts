import { type EngineApi, WHOLE_FLEET } from '@idunn/authority';
import type { BackupTrial } from '@idunn/client';
import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { type CopyListener, copyListener, withCopyProgress } from '@idunn/kernel/helper';
import type { OffsiteParts } from '../../access/api/deps.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { snapshotTaker } from '../../core/fleet/apps.ts';
import type { BackupKeeper } from '../backups/manager.ts';
import { type LocalBackup, LocalBackups } from './local.ts';
import type { BucketKnowledge } from './marker-ports.ts';
import { isOfWholeFleet, restoredElsewhere } from './markers.ts';
import { possibleLoss } from './possible-loss.ts';
import type { ServiceCopyDeps } from './restic/copies.ts';
import { isCopiedByRestic, isCovered, NOT_CONFIGURED } from './settings.ts';
import { OffsiteUploader } from './uploader.ts';

const actions = () => import('./actions.ts');
const resticActions = () => import('./restic/actions.ts');

interface OffsiteDeps extends Pick<Drivers, 'hosts' | 'source'>, BucketKnowledge {
  readonly keeper: BackupKeeper;
  readonly whenReady: ServiceCopyDeps['whenReady'];
  /** Makes the scheduler, and then the uploader, apply changed settings. */
  readonly look: () => void;
  /** Deletes a target's old scheduled backups, as the scheduler does after it has taken `newest`. */
  readonly prune: (target: string, newest: string) => Promise<void>;
}

/** The off-site part of a test restore of this local backup. */
export type TryOffsiteCopy = (
  backup: Pick<LocalBackup, 'name' | 'read'> & { readonly target: string },
  signal: AbortSignal,
) => Promise<NonNullable<BackupTrial['offsite']>>;

export function wireOffsite(
  context: DaemonContext,
  { keeper, hosts, source, look, prune, whenReady, watch, lastSeen, isRestoredElsewhere }: OffsiteDeps,
  engine: Pick<EngineApi, 'reportBackups' | 'incidents'>,
): { readonly parts: OffsiteParts; readonly uploader: OffsiteUploader; readonly tryCopy: TryOffsiteCopy } {
  const { fleet, machine, directories } = context;
  const local = new LocalBackups(context, keeper, source, hosts.local.backups);
  const turns = new Turns();
  /** How many test restores read the repository. A pruning would move the data that they read. */
  let readers = 0;
  /**
   * Leaves out services that were restored elsewhere. Their uploads would look newer than the new machine's backups.
   */
  const stillOurs = (backups: readonly LocalBackup[]): LocalBackup[] =>
    watch.markers.some(isOfWholeFleet) ? [] : backups.filter(({ subject }) => !watch.markerOf(subject));
  /** The callers that wait for an upload. They also see the round that was under way before their own. */
  const waiting = new Set<CopyListener>();
  function tellWaiting(note: Parameters<CopyListener>[0]): void {
    for (const listener of waiting) listener(note);
  }
  const uploader = new OffsiteUploader({
    settings: () => fleet.last.fleet.offsite,
    local,
    prepare: async () => (await import('./folders.ts')).ownFolders(directories.state, fleet.last.fleet.id),
    async upload(settings, round) {
      const checked = await watch.check();
      if (!checked.ok) return checked;
      const { upload } = await (settings.format === 'restic' ? resticActions() : actions());
      const own = { ...round, local: stillOurs(round.local) };
      return withCopyProgress(tellWaiting, () => upload(context, settings, own));
    },
    restic: {
      async copy(settings, round) {
        const checked = await watch.check();
        if (!checked.ok || watch.markers.some(isOfWholeFleet))
          return { count: 0, faults: checked.ok ? [] : [checked.refusal] };
        const [{ copy }, deps] = [await resticActions(), { context, keeper, whenReady, isRestoredElsewhere }];
        return withCopyProgress(tellWaiting, () => copy(deps, settings, round));
      },
      prune: async (...request) =>
        readers > 0
          ? ok(null)
          : turns.take('repository', async () => (await resticActions()).prune(context, ...request)),
    },
    listed: (backups) => void lastSeen.update({ backups }),
    fleetUnchanged: (unchangedFleet) => void lastSeen.update({ unchangedFleet }),
    lastDrill: () => lastSeen.read().lastDrill,
    hasOpenIncident: () => engine.incidents().some(({ code }) => code === 'offsite-failed'),
    report: (causes, unsure) => engine.reportBackups(WHOLE_FLEET, causes, unsure),
    clock: machine.clock,
    timers: machine.timers,
    log: (text) => context.log.warn({ part: 'offsite' }, text),
  });

  const list: OffsiteParts['list'] = async () => {
    if ((await fleet.read()).fleet.offsite === undefined) return NOT_CONFIGURED;
    look();
    const checked = await watch.check();
    return checked.ok ? (await actions()).list(context, stillOurs((await local.list()).backups)) : checked;
  };

  const parts: OffsiteParts = {
    list,
    isRestoredElsewhere,
    possibleLoss(target) {
      const { backups, unchangedFleet } = lastSeen.read();
      return possibleLoss(fleet.last.fleet, target, backups, unchangedFleet);
    },
    importService: (request, by) =>
      turns.take('import', async () => (await import('./import-service.ts')).importService(context, request, by)),
    async init(request) {
      const written = await (await import('./init.ts')).init(context, request);
      if (!written.ok) return written;
      // Retry now, because failed uploads may have been waiting for new bucket credentials.
      uploader.taken();
      // Let a running read of the markers end first. It may use the old settings, so `list` must not share its result.
      await watch.check();
      const listed = await list();
      return listed.ok && written.value.length > 0 ? ok({ ...listed.value, notes: [...written.value] }) : listed;
    },
    async backUp(by, signal = uploader.stopped) {
      const reading = await fleet.read();
      if (reading.fleet.offsite === undefined) return NOT_CONFIGURED;
      const replaced = watch.markers.find(isOfWholeFleet);
      if (replaced !== undefined) return refused(restoredElsewhere(replaced));
      let outcome: Outcome<unknown> = ok(null);
      const { bindings, offsite } = reading.fleet;
      // An invalid binding is refused by name, not skipped.
      const isFaulty = (target: string): boolean => !bindings.has(target) && !offsite.exclude.includes(target);
      for (const target of reading.targets.filter((name) => isCovered(reading.fleet, name) || isFaulty(name))) {
        if (watch.markerOf(target) !== undefined || isCopiedByRestic(reading.fleet, target)) continue;
        if (((await keeper.servedPlan(target))?.state ?? null) === null || snapshotTaker(reading.fleet, target))
          continue;
        const bound = isFaulty(target) ? await fleet.readFor(target) : ok(null);
        // Take it as a scheduled backup, because manual ones are never deleted.
        const backup = bound.ok ? await keeper.take({ target, kind: 'scheduled', by }, signal) : bound;
        if (backup.ok) await prune(target, backup.value.file);
        else if (backup.refusal.code !== 'nothing-to-back-up') outcome = backup;
        const missed = backup.ok ? (backup.value.missed ?? []) : [];
        if (missed.length > 0) outcome = refused(refusal('backup-failed', `${target}: ${missed.join(' ')}`));
      }
      const listener = copyListener() ?? (() => {});
      waiting.add(listener);
      const uploaded = await uploader.run(true).finally(() => waiting.delete(listener));
      if (!outcome.ok) return outcome;
      return uploaded.ok ? list() : uploaded;
    },
  };

  const tryCopy: TryOffsiteCopy = async (backup, signal) => {
    const { offsite } = fleet.last.fleet;
    if (offsite?.format !== 'restic') return (await actions()).compare(context, backup, signal);
    const { readBack } = await resticActions();
    readers += 1;
    return turns
      .take('repository', () => readBack(context, offsite, backup.target, signal))
      .finally(() => (readers -= 1));
  };
  return { parts, uploader, tryCopy };
}
