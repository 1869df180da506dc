// Sends the services of this machine to restic, straight from a consistent copy. No backup file is packed for that.
import type { StoredBackup } from '@idunn/client';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { fileNameOf, snapshotNote } from '@idunn/stores';
import type { DaemonContext } from '../../../core/context.ts';
import { snapshotParts, snapshotTaker } from '../../../core/fleet/apps.ts';
import type { BackupKeeper } from '../../backups/manager.ts';
import { isCopiedByRestic } from '../settings.ts';
import type { ResticBackups } from './backups.ts';
import { withFacts } from './content.ts';
import { isDue } from './schedule.ts';

export interface ServiceCopyDeps {
  readonly context: DaemonContext;
  readonly keeper: Pick<BackupKeeper, 'servedPlan' | 'withCopy'>;
  /** Runs `work` once the service can be backed up: it is awake, and no restore replaces its data. */
  readonly whenReady: <T>(target: string, signal: AbortSignal, work: () => Promise<T>) => Promise<T>;
  readonly isRestoredElsewhere: (target: string) => boolean;
}

export interface CopyRound {
  /** Copy every service, also those that are not due. */
  readonly isForced: boolean;
  /** When uploads began to fail. A service without a snapshot since then is due. */
  readonly failedSinceMs?: number | undefined;
  readonly signal: AbortSignal;
}

export interface CopiedServices {
  readonly count: number;
  /** The repository has lost files, so none of its earlier snapshots may stand in for a new one. */
  readonly hasLost?: boolean;
  readonly faults: readonly Refusal[];
}

/** Copies the services that are due. One that fails blocks no other, unless the bucket has stopped answering. */
export async function copyServices(
  deps: ServiceCopyDeps,
  backups: ResticBackups,
  stored: readonly StoredBackup[],
  { isForced, failedSinceMs, signal }: CopyRound,
): Promise<CopiedServices> {
  const { context, keeper, whenReady, isRestoredElsewhere } = deps;
  const { fleet, targets } = context.fleet.last;
  const faults: Refusal[] = [];
  let count = 0;
  for (const target of targets.filter((name) => isCopiedByRestic(fleet, name) && !snapshotTaker(fleet, name))) {
    if (signal.aborted || fleet.offsite === undefined || isRestoredElsewhere(target)) continue;
    if (((await keeper.servedPlan(target))?.state ?? null) === null) continue;
    const { schedule } = fleet.offsite;
    const members = [target, ...snapshotParts(fleet, target).filter((part) => isCopiedByRestic(fleet, part))];
    const nowMs = context.machine.clock.wallMs();
    if (!isForced && !members.some((member) => isDue(member, stored, { schedule, nowMs, failedSinceMs }))) continue;
    const outcomes = await whenReady(target, signal, () => copyApp(deps, backups, target, members.slice(1), signal));
    count += outcomes.filter((outcome) => outcome.ok).length;
    for (const outcome of outcomes) {
      if (outcome.ok || outcome.refusal.code === 'nothing-to-back-up') continue;
      // A deployment or a restore makes a copy fail for a moment, which is not worth an incident.
      const mayPass = !isForced && outcome.refusal.code === 'backup-failed';
      faults.push({ ...outcome.refusal, ...(mayPass && { detail: { isBusy: true } }) });
    }
    if (faults.length > 0 && !(await backups.list()).ok) break;
  }
  return { count, faults, hasLost: backups.inventory.hasLost };
}

/** Copies an app's queue servers and then the app, in the order and with the one time of `BackupKeeper.take`. */
async function copyApp(
  { context, keeper }: ServiceCopyDeps,
  backups: ResticBackups,
  app: string,
  parts: readonly string[],
  signal: AbortSignal,
): Promise<Outcome<unknown>[]> {
  const takenAt = new Date(context.machine.clock.wallMs()).toISOString();
  async function copy(target: string, occasion: { isWithApp?: true; snapshots?: readonly string[] }) {
    const name = fileNameOf({ target, takenAt, kind: 'scheduled' });
    const copied = await keeper
      .withCopy(target, { takenAt, ...occasion }, signal, (directory, facts, stop, further) =>
        withFacts(directory, facts, (source) => backups.add({ name, subject: target, takenAt }, source, stop), further),
      )
      .catch((error: unknown) => refused(refusal('offsite-failed', `${messageOf(error)}.`)));
    return copied.ok ? ok({ file: name }) : copied;
  }

  const outcomes: Outcome<unknown>[] = [];
  const snapshots: string[] = [];
  for (const part of parts) {
    if ((await keeper.servedPlan(part)) === null) continue;
    const copied = await copy(part, { isWithApp: true });
    const note = snapshotNote(part, copied);
    outcomes.push(copied.ok ? copied : refused({ ...copied.refusal, reason: `${app}: ${note}` }));
    snapshots.push(note);
  }
  const copied = await copy(app, snapshots.length > 0 ? { snapshots } : {});
  if (copied.ok) return [...outcomes, copied];
  return [...outcomes, refused({ ...copied.refusal, reason: `${app} is not uploaded. ${copied.refusal.reason}` })];
}
