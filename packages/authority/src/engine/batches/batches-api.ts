import type { Json, Outcome } from '@idunn/kernel';
import type { BatchEntry, BatchRecord } from '../../records/batch.ts';
import type { Preconditions } from '../../records/preconditions.ts';
import type { Requester } from '../../records/requester.ts';

/** The request before anything was resolved. A repeat must match it exactly. */
export type BatchAsking = Requester & {
  readonly operationId: string;
  readonly request: Json;
  /** Set for a batch that names one target, and may deploy its providers or wait for a scheduled time. */
  readonly conditional?: { readonly target: string; readonly expect: Preconditions };
};

/** The request after resolution against the graph, the sources and the clock. */
export type BatchOrder = Pick<BatchRecord, 'title' | 'parallel' | 'schedule' | 'reused'> & {
  readonly entries: readonly Pick<BatchEntry, 'target' | 'request' | 'after' | 'neededBy'>[];
};

export interface BatchesApi {
  /** Whether a single command or a batch has the operation id. */
  holderOf(operationId: string): Promise<'command' | 'batch' | null>;
  /** Returns the batch with this operation id, if any. Refuses with a conflict if it was a different request. */
  repeat(asking: BatchAsking): Promise<Outcome<BatchRecord> | null>;
  submit(asking: BatchAsking, order: BatchOrder): Promise<Outcome<BatchRecord>>;
  /** Starts no more entries, and cancels those that have not begun their handover. Idempotent. */
  cancel(id: string, by: Requester): Promise<Outcome<BatchRecord>>;
  /** The record and the transactions of its running entries. `version` increases whenever either changes. */
  read(id: string): Promise<{ batch: BatchRecord; running: ReadonlyMap<string, string>; version: number } | null>;
  /** The ids of the batches that have not ended, oldest first. */
  open(): readonly string[];
  /** Calls `listener` with the id of a batch that may have changed. */
  subscribe(listener: (id: string) => void): () => void;
}
