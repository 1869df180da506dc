import type { RestoreGroup } from '../records/restore.ts';
import type { TargetRecord } from '../records/target.ts';
import type { TransactionRecord } from '../records/transaction.ts';

/** Another restore of the same group. */
export interface PeerRestore extends Pick<RestoreGroup, 'target' | 'transaction' | 'isReady'> {
  /** `null` once its target has been removed. */
  readonly tx: TransactionRecord | null;
  readonly record: TargetRecord | null;
}

export interface RestoreGroupEvidence {
  readonly own: RestoreGroup;
  readonly peers: readonly PeerRestore[];
}
