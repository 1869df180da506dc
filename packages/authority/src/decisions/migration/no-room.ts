// Decides whether a deployment goes on if the disk has no room for its backup.
import { codeVersionOfPlan, type Plan } from '@idunn/config';
import { type Outcome, ok, type Refusal, refused } from '@idunn/kernel';
import type { TransactionRecord } from '../../records/transaction.ts';
import { backupVersionOf, type DataRecords } from '../data-version/version.ts';

/**
 * Returns the warning with which the deployment goes on. Lack of room must not keep a service down, or on a bad
 * release. So only new code needs the operator's consent.
 */
export function judgeNoRoom(
  { target, request }: Pick<TransactionRecord, 'target' | 'request'>,
  records: DataRecords,
  plan: Plan,
  why: Refusal,
): Outcome<string> {
  const isNewCode = request.kind === 'up' && backupVersionOf(records).revision !== codeVersionOfPlan(plan);
  if (isNewCode && !request.withoutUndo) {
    const risk = `To deploy without a backup, and so without an undo: idunn up ${target} --without-undo`;
    return refused({ ...why, remedy: `${why.remedy} ${risk}` });
  }
  return ok(`Idunn took no backup before this deployment, so it cannot undo it. ${why.reason} ${why.remedy}`);
}
