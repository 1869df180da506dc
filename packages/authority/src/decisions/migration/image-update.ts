import { isDigest, type Refusal, refusal } from '@idunn/kernel';
import type { DatabaseFindings } from '../../records/migration.ts';
import type { TransactionRecord } from '../../records/transaction.ts';

/**
 * Refuses an update of followed image tags that was not fully rehearsed. Unlike an operator's deployment, such an
 * update runs with nobody watching.
 */
export function whyUpdateUntried(
  { target, request }: Pick<TransactionRecord, 'target' | 'request'>,
  findings: Pick<DatabaseFindings, 'untried' | 'containers'> | undefined,
): Refusal | null {
  // An operator's `up` names images by their ids, and an update by a registry's digest.
  if (request.kind !== 'up' || Object.values(request.images ?? {}).every(isDigest)) return null;
  const missed = findings?.containers?.missed;
  const because = findings?.untried ?? (missed && `the copy ran without ${missed.join(', ')}`);
  if (because === undefined) return null;
  const remedy = `To update without a full rehearsal, run idunn up ${target} --no-cache.`;
  return refusal('update-not-tried', `The new images of ${target} could not be rehearsed: ${because}.`, { remedy });
}
