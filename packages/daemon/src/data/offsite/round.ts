// One round of uploads. It keeps no record: it compares the files with the bucket, so a crash only delays it.
import type { StoredBackup } from '@idunn/client';
import type { OffsiteSettings } from '@idunn/config';
import { type Outcome, ok, type Refusal, refused } from '@idunn/kernel';
import type { OffsiteBucket } from './bucket.ts';
import type { Folders } from './folders.ts';
import { isCutShort, keepLastOf, objectOf, toDelete, toUpload, whyClockBehind } from './layout.ts';
import type { LocalBackup } from './local.ts';

export interface UploadRound {
  readonly bucket: Pick<OffsiteBucket, 'list' | 'remove'> & {
    upload(
      backup: LocalBackup,
      object: string,
      recipients: readonly string[],
      signal: AbortSignal,
    ): Promise<Outcome<string>>;
  };
  readonly settings: Pick<OffsiteSettings, 'recipients' | 'keepDays'> & Partial<Pick<OffsiteSettings, 'format'>>;
  readonly folders: Folders;
  readonly local: readonly LocalBackup[];
  /** By the wall clock, after `local` was listed. */
  readonly nowMs: number;
  /** Called with each listing of the bucket. */
  readonly saw: (stored: readonly StoredBackup[]) => void;
  readonly uploaded?: (backup: LocalBackup, object: string, fileKey: string) => Promise<unknown>;
  readonly signal: AbortSignal;
}

export async function uploadRound({
  bucket,
  settings,
  folders,
  local,
  nowMs,
  saw,
  uploaded: keep,
  signal,
}: UploadRound): Promise<Outcome<unknown>> {
  const { recipients, keepDays } = settings;
  const keepLast = keepLastOf(settings.format);
  const before = await bucket.list(folders.fleet);
  if (!before.ok) return before;
  const isWhole = (stored: StoredBackup): boolean =>
    stored.source !== folders.source || !local.some((one) => one.name === stored.name && isCutShort(stored, one));
  const whole = before.value.filter(isWhole);
  saw(whole);
  const waiting = toUpload(local, whole, folders.source, keepDays, nowMs, keepLast);
  let fault: Refusal | null = null;
  for (const backup of waiting) {
    const object = objectOf(folders.source, backup.name);
    const uploaded = await bucket.upload(backup, object, recipients, signal);
    if (uploaded.ok) {
      await keep?.(backup, object, uploaded.value);
      continue;
    }
    if (signal.aborted) return uploaded;
    // One failed upload does not block the others, unless the bucket has stopped answering.
    fault ??= { ...uploaded.refusal, reason: `${backup.name} is not uploaded. ${uploaded.refusal.reason}` };
    if (!(await bucket.list(folders.fleet)).ok) return refused(fault);
  }
  const after = waiting.length === 0 ? before : await bucket.list(folders.fleet);
  if (!after.ok) return after;
  const old = toDelete(after.value, folders.source, keepDays, nowMs, keepLast);
  saw(after.value.filter((one) => !old.includes(one)));
  const removed = old.length === 0 ? ok(null) : await bucket.remove(old);
  fault ??= whyClockBehind(before.value, nowMs);
  return fault === null ? removed : refused(fault);
}
