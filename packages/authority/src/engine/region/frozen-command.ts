import { isRestart } from '../../decisions/operator/freeze.ts';
import { whyNotWithdrawn } from '../../decisions/operator/withdrawing.ts';
import { furtherUpTo, orderId } from '../../model/replica-name.ts';
import { scaleOf } from '../../records/scale.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { EngineCore } from '../core.ts';

/** The clock of a restart stands still for a hold, and not for a freeze. */
const waitsForFreeze = (tx: TransactionRecord): boolean => tx.clock.frozenSince !== null && !isRestart(tx);

/** The transaction to cancel if the target's running command waits for a freeze, itself or by one of its replicas. */
export async function frozenCommandOf(journal: EngineCore['journal'], target: TargetRecord): Promise<string | null> {
  const read = async (id: string) => (await journal.read('transaction', id))?.value;
  const firstInQueue = target.queue[0] === undefined ? undefined : await read(target.queue[0]);
  if (firstInQueue === undefined) return null;
  const replicas = firstInQueue.state.phase === 'scaling' ? furtherUpTo(scaleOf(target).highest) : [];
  const orders = await Promise.all(replicas.map((replica) => read(orderId(firstInQueue.id, replica))));
  const frozen = [firstInQueue, ...orders].find((tx) => tx !== undefined && !tx.ended && waitsForFreeze(tx));
  if (frozen === undefined) return null;
  // A command that has its result only brings replicas back, and ignores a cancellation of its own.
  const toCancel = firstInQueue.result === null ? firstInQueue : frozen;
  return whyNotWithdrawn(toCancel, 'cancel') === null ? toCancel.id : null;
}
