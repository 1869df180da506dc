// The rules for a restore of one volume, folder or file. It stops and starts the service like any other restore.
import { type Refusal, refusal, restoreSourceOf } from '@idunn/kernel';
import type { BackupVersion } from '../../ports/restore-port.ts';
import { lastServed } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { backupVersionOf, type DataRecords } from '../data-version/version.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

export const restoresPath = ({ request }: TransactionRecord): boolean =>
  request.kind === 'restore' && restoreSourceOf(request.file).path !== undefined;

/** Refuses a path where only all the data would be right, because the rest is not known to be whole and here. */
export function whyNoPath({ target }: TransactionRecord, e: DeployEvidence, isMoving: boolean): Refusal | null {
  const refuse = (reason: string): Refusal =>
    refusal('backup-not-accepted', reason, { remedy: 'Leave out --path to restore all the data, or add --beside.' });
  if (lastServed(e.target) === null || isMoving) return refuse(`${target} has not run on its machine yet.`);
  if (e.target.cut !== undefined) return refuse(`A deployment has left the data of ${target} changed, and has failed.`);
  return e.restoreCode === undefined ? null : refuse('A single path cannot be restored with its code.');
}

/**
 * Whether the path brings a database that belongs to other code than the rest of the data. The host reports the
 * backup's version only if the path holds a database.
 */
export function mixesVersions(records: DataRecords, { revision, migratedBy, afterFailure }: BackupVersion): boolean {
  const present = backupVersionOf(records);
  if (revision === undefined) return false;
  return revision !== present.revision || migratedBy?.[0] !== present.migratedBy?.[0] || afterFailure === true;
}
