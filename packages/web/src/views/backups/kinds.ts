import type { BackupAnswer } from '@idunn/client';

type Origin = Pick<BackupAnswer, 'kind' | 'afterFailure' | 'isUploaded' | 'contentBytes' | 'migratedBy'>;

const KINDS: Readonly<Record<BackupAnswer['kind'], string>> = {
  manual: 'On request',
  scheduled: 'Scheduled',
  replaced: 'Before a restore',
  migration: 'Before a migration',
  deployment: 'Before a deployment',
};

export function whyTaken({ kind, afterFailure, isUploaded }: Origin): string {
  if (isUploaded) return 'Uploaded';
  return kind === 'replaced' && afterFailure ? 'After a failed deployment' : KINDS[kind];
}

const isFromEmptyStart = ({ kind, contentBytes, migratedBy }: Origin): boolean =>
  kind === 'deployment' && contentBytes === 0 && migratedBy?.length === 0;

/** Picks the backups from deployment attempts before the service first went live. `all` must be newest first. */
export function ofFirstAttempts<T extends Origin>(all: readonly T[]): readonly T[] {
  const isAttempt = (backup: T): boolean =>
    !backup.isUploaded && (isFromEmptyStart(backup) || (backup.kind === 'replaced' && backup.afterFailure === true));
  const earliestAttempts = all.slice(all.findLastIndex((backup) => !isAttempt(backup)) + 1);
  const lastStart = earliestAttempts.findIndex(isFromEmptyStart);
  return lastStart === -1 ? [] : earliestAttempts.slice(lastStart);
}

/**
 * Whether a restore's note has the file name of a backup of the replaced data. If that backup failed, the note may name
 * a database such as `shop_replaced_1a2b3c4d` instead.
 */
export const namesReplacedBackup = (note: string): boolean => /_replaced\.(?:tar\.gz|parts)\b/.test(note);
