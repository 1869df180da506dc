import type { Json, Outcome } from '@idunn/kernel';
import type { BatchEntry, BatchRecord } from '../../records/batch.ts';
import type { Preconditions } from '../../records/preconditions.ts';
import type { Requester } from '../../records/requester.ts';

/** What was asked for, before anything was resolved. A repeat must be exactly this again. */
export type BatchAsking = Requester & {
  readonly operationId: string;
  readonly request: Json;
  /** Of a batch that names one target, and may deploy its providers or wait for its time. */
  readonly guarded?: { readonly target: string; readonly expect: Preconditions };
};

/** What the graph, the sources and the clock made of it. */
export type BatchOrder = Pick<BatchRecord, 'title' | 'parallel' | 'schedule' | 'reused'> & {
  readonly entries: readonly Pick<BatchEntry, 'target' | 'request' | 'after' | 'neededBy'>[];
};

export interface BatchesApi {
  /** Whether a single command or a batch has the operation id. */
  holderOf(operationId: string): Promise<'command' | 'batch' | null>;
  /** The batch of this operation id, if there is one; a conflict if it was another request. */
  repeat(asking: BatchAsking): Promise<Outcome<BatchRecord> | null>;
  submit(asking: BatchAsking, order: BatchOrder): Promise<Outcome<BatchRecord>>;
  /** Begins nothing more, and cancels what has not begun its handover. Repeating it changes nothing. */
  cancel(id: string, by: Requester): Promise<Outcome<BatchRecord>>;
  /** The record with the transactions of what is running. `version` rises with each change of either. */
  read(id: string): Promise<{ batch: BatchRecord; running: ReadonlyMap<string, string>; version: number } | null>;
  /** Those that have not ended, the oldest first. */
  open(): readonly string[];
  /** Told the id of a batch that may have changed. */
  subscribe(listener: (id: string) => void): () => void;
}
