import type { EncodedBatch } from '../batch.ts';
import type { CommitResult, RecordKey, StoreFault } from '../port.ts';
import type { HistoryQuery, ListQuery, RecordRow } from './database.ts';
import type { LockHolder } from './lock.ts';

export interface ThreadData {
  readonly file: string;
  readonly holder: LockHolder;
  readonly maxBytes: number;
}

/** The requests to the store's thread, and the reply type of each. */
export interface Operations {
  commit: { ask: { readonly batch: EncodedBatch }; answer: CommitResult };
  get: { ask: { readonly key: RecordKey }; answer: RecordRow | null };
  list: { ask: { readonly query: ListQuery }; answer: readonly RecordRow[] };
  history: {
    ask: { readonly query: HistoryQuery };
    answer: readonly { readonly sequence: number; readonly text: string }[];
  };
  stateVersion: { ask: object; answer: number };
  verifyHistory: { ask: object; answer: number };
  backup: { ask: { readonly file: string }; answer: null };
  close: { ask: object; answer: null };
}

export type OperationName = keyof Operations;

/** One request. The thread handles a batch at a time: all the requests that were queued when the thread became free. */
export type ThreadRequest = {
  [Name in OperationName]: { readonly id: number; readonly name: Name } & Operations[Name]['ask'];
}[OperationName];

/** An error as plain data, because its class is lost between threads. */
export interface ThreadFault {
  readonly code: StoreFault['code'];
  readonly message: string;
}

export type ThreadAnswer =
  | { readonly id: number; readonly ok: true; readonly value: Operations[OperationName]['answer'] }
  | { readonly id: number; readonly ok: false; readonly fault: ThreadFault };

export type ThreadMessage =
  | { readonly kind: 'opened' }
  | { readonly kind: 'not-opened'; readonly fault: ThreadFault }
  /** The thread has processed every request that was sent together. Slow ones get their reply later, as `late`. */
  | { readonly kind: 'turn'; readonly answers: readonly ThreadAnswer[] }
  | { readonly kind: 'late'; readonly answer: ThreadAnswer };
