import type { Outcome } from '@idunn/kernel';
import type { Deployable } from '../records/replica.ts';
import type { TargetRecord } from '../records/target.ts';
import type { TransactionRecord } from '../records/transaction.ts';

export interface FurtherReplica {
  readonly replica: number;
  /** `null` if the replica does not exist. */
  readonly record: TargetRecord | null;
  /** The transaction that the current command has begun on this replica. */
  readonly order: TransactionRecord | null;
  readonly waitsOn: {
    readonly what: string;
    readonly remedy: string;
    readonly untilMs: number | null;
    readonly endsAlone?: boolean;
  } | null;
}

export type ReplicaOrder =
  /** `first`: what the first replica runs. */
  | { readonly kind: 'replicate'; readonly first: Deployable }
  | { readonly kind: 'restart' | 'remove' }
  /** Cancels the order that was given. */
  | { readonly kind: 'cancel' };

/** `returns`: its restart is under way. `waits`: it is dead, and continuity cannot start it now. */
export type ReplicaState = 'runs' | 'returns' | 'waits';

/** Lets a target's command reach its further replicas. The engine implements this port, not a driver. */
export interface ReplicaPort {
  /** With `pauses`, this reads the orders that removed the replicas temporarily. */
  read(transaction: string, target: TargetRecord, pauses?: boolean): Promise<readonly FurtherReplica[]>;
  /** The best state among the further replicas; `waits` if there is none. */
  furtherState(target: string): ReplicaState;
  /** Gives one further replica an order, as part of a transaction. Safe to repeat. */
  order(transaction: string, replica: number, order: ReplicaOrder): Promise<Outcome<'ordered'>>;
}
