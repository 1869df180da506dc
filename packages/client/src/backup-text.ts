import type { BackupAnswer } from '@idunn/schemas';
import { versionBeside } from '@idunn/schemas/traits';

/** The note to print after a backup's commit. It is empty if that commit is known to have migrated the data last. */
export function versionNote({
  revision,
  migratedBy = [],
  afterFailure,
}: Pick<BackupAnswer, 'revision' | 'migratedBy' | 'afterFailure'>): string {
  if (afterFailure) return ' (left by its failed deployment)';
  const [last] = migratedBy;
  if (last === undefined) return ' (migrations unknown)';
  return last === revision ? '' : ` (migrated by ${versionBeside(last, revision)})`;
}
