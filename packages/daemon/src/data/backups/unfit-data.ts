import { isBeingRestored } from '@idunn/authority';
import { type Refusal, refusal } from '@idunn/kernel';
import type { readDataRecords } from '../../core/records.ts';

/** A copy of a half-migrated or half-restored state would pass for a good backup, and displace the good ones. */
export function whyUnfitToCopy(target: string, records: Awaited<ReturnType<typeof readDataRecords>>): Refusal | null {
  const cut = records?.target.cut;
  if (cut?.whole === false) {
    const reason = `The state of ${target} may be half migrated; ${cut.backup} holds it as it was before.`;
    return refusal('backup-failed', reason, { remedy: `idunn status ${target} shows the migration.` });
  }
  if (records === null || !isBeingRestored(records)) return null;
  const remedy = `Try again when it has ended; idunn status ${target} shows it.`;
  return refusal('backup-failed', `A restore is replacing the data of ${target}.`, { remedy });
}
