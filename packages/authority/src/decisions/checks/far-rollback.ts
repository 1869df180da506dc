import { codeVersionOf } from '@idunn/config';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { backupVersionOf, servedCode } from '../data-version/version.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { isRevoked } from './permit.ts';
import { chooseRelease } from './rollback-choice.ts';

/**
 * Whether an operator goes back further than to the previous release. Nothing has shown that such old code works on
 * today's data, so it is tried like a new version. The ways out of trouble are never far: from a failed deployment or
 * a revoked build, and the watch's, which has tried its version already.
 */
export function isFarRollback({ request, actor }: TransactionRecord, e: DeployEvidence, subject: Deployable): boolean {
  if (request.kind !== 'rollback' || request.to === null || actor === 'watch') return false;
  const { admitted, stranded, cut } = e.target;
  if (stranded !== null || cut !== undefined || (admitted !== null && isRevoked(e, admitted.build))) return false;
  const previous = chooseRelease(e.target, null, e.home, e.plans);
  const near = [servedCode(e.target), backupVersionOf(e).revision, previous.ok && codeVersionOf(previous.value)];
  return !near.includes(codeVersionOf(subject));
}
