// What the daemon does with restic. The uploader does one thing at a time, so a pruning never meets a backup.
import type { BackupTrial } from '@idunn/client';
import type { OffsiteSettings } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { sizeText } from '@idunn/kernel/helper';
import type { DaemonContext } from '../../../core/context.ts';
import { type UploadRound, uploadRound } from '../round.ts';
import { ResticBackups } from './backups.ts';
import { type CopiedServices, type CopyRound, copyServices, type ServiceCopyDeps } from './copies.ts';
import type { PruneCause } from './schedule.ts';

export async function copy(
  deps: ServiceCopyDeps,
  settings: OffsiteSettings,
  round: CopyRound,
): Promise<CopiedServices> {
  const copied = await ResticBackups.use(deps.context, settings, round.signal, async (backups) => {
    const stored = await backups.list();
    return stored.ok ? ok(await copyServices(deps, backups, stored.value, round)) : stored;
  });
  return copied.ok ? copied.value : { count: 0, faults: [copied.refusal] };
}

export const upload = (
  context: DaemonContext,
  settings: OffsiteSettings,
  round: Pick<UploadRound, 'local' | 'nowMs' | 'saw' | 'signal'>,
): Promise<Outcome<unknown>> =>
  ResticBackups.use(context, settings, round.signal, ({ forUploads: bucket, folders }) =>
    uploadRound({ ...round, bucket, settings, folders }),
  );

export const prune = (context: DaemonContext, settings: OffsiteSettings, cause: PruneCause, signal: AbortSignal) =>
  ResticBackups.use(context, settings, signal, (backups) => backups.prune(cause, signal));

/** Reads a service's newest snapshot back, for a test restore. That needs no room on the disk. */
export async function readBack(
  context: DaemonContext,
  settings: OffsiteSettings,
  target: string,
  signal: AbortSignal,
): Promise<NonNullable<BackupTrial['offsite']>> {
  type Finding = NonNullable<BackupTrial['offsite']>;
  const finding = await ResticBackups.use(context, settings, signal, async (backups): Promise<Outcome<Finding>> => {
    const stored = await backups.list();
    if (!stored.ok) return stored;
    const { name, snapshot, bytes = 0 } = stored.value.find(({ subject }) => subject === target) ?? {};
    if (snapshot === undefined)
      return ok({ outcome: 'not-tried', reason: 'restic has no backup of it yet. Run idunn offsite backup first.' });
    const read = await backups.repository.readBack(snapshot, signal);
    const tested = `restic read all ${sizeText(bytes)} of ${name} back, and every hash matches. Nothing ran on it.`;
    if (read.ok) return ok({ outcome: 'identical', reason: tested });
    // A destination that has stopped answering says nothing about the backup (I10).
    const answer = await backups.list();
    return answer.ok ? ok({ outcome: 'failed', reason: `${name} cannot be read. ${read.refusal.reason}` }) : answer;
  }).catch((error: unknown) => refused(refusal('offsite-failed', `${messageOf(error)}.`)));
  return finding.ok ? finding.value : { outcome: 'not-tried', reason: finding.refusal.reason };
}
