import { Worker } from 'node:worker_threads';
import { messageOf } from '../../errors.ts';
import { MAX_WAITING } from '../limits.ts';
import { type CommitResult, StoreFault } from '../port.ts';
import type { OperationName, Operations, ThreadAnswer, ThreadData, ThreadMessage, ThreadRequest } from './protocol.ts';

/**
 * The connection to the store's thread. Requests queue while the thread is busy, and are then sent together as one
 * `turn`.
 */
export interface ThreadConnection {
  ask<Name extends OperationName>(name: Name, details: Operations[Name]['ask']): Promise<Operations[Name]['answer']>;
  /** Resolves when the thread has exited. */
  ended(): Promise<void>;
}

interface Waiting {
  readonly request: ThreadRequest;
  readonly resolve: (value: Operations[OperationName]['answer']) => void;
  readonly reject: (fault: StoreFault) => void;
}

/** Starts the thread and resolves once it holds the lock and has checked the store. Throws `StoreFault`. */
export async function connect(data: ThreadData, thread: URL = storeThread()): Promise<ThreadConnection> {
  const worker = new Worker(thread, { workerData: data });
  const ended = new Promise<void>((resolve) => worker.once('exit', () => resolve()));
  const waiting: Waiting[] = [];
  const sent = new Map<number, Waiting>();
  let isThreadBusy = false;
  let whyGone: string | null = null;
  let nextId = 1;

  const send = (): void => {
    if (isThreadBusy || waiting.length === 0 || whyGone !== null) return;
    const turn = waiting.splice(0);
    for (const pending of turn) sent.set(pending.request.id, pending);
    isThreadBusy = true;
    worker.postMessage(turn.map((pending) => pending.request));
  };

  const settle = (answer: ThreadAnswer): void => {
    const pending = sent.get(answer.id);
    sent.delete(answer.id);
    if (answer.ok) pending?.resolve(answer.value);
    else pending?.reject(new StoreFault(answer.fault.code, answer.fault.message));
  };

  /**
   * Settles all requests when the thread is gone. A commit that was already sent may have taken effect, so its result
   * is `unknown`. All other requests fail.
   */
  const onThreadGone = (because: string): void => {
    whyGone = because;
    const unknown: CommitResult = { kind: 'unknown', because };
    for (const pending of sent.values()) {
      if (pending.request.name === 'commit') pending.resolve(unknown);
      else pending.reject(new StoreFault('store-unreadable', because));
    }
    for (const pending of waiting) pending.reject(new StoreFault('store-write-failed', because));
    sent.clear();
    waiting.length = 0;
  };

  await new Promise<void>((resolve, reject) => {
    worker.on('message', (message: ThreadMessage) => {
      switch (message.kind) {
        case 'opened':
          resolve();
          break;
        case 'not-opened':
          reject(new StoreFault(message.fault.code, message.fault.message));
          break;
        case 'turn':
          isThreadBusy = false;
          message.answers.forEach(settle);
          send();
          break;
        case 'late':
          settle(message.answer);
          break;
      }
    });
    worker.on('error', (cause) => {
      const because = `The record store's thread failed: ${messageOf(cause)}.`;
      onThreadGone(because);
      reject(new StoreFault('store-unreadable', because, { cause }));
    });
    worker.on('exit', () => {
      if (whyGone === null) onThreadGone('The record store is closed.');
      reject(new StoreFault('store-unreadable', 'The record store was closed while it was opened.'));
    });
  });

  return {
    ask: (name, details) =>
      new Promise((resolve, reject) => {
        if (whyGone !== null) return reject(new StoreFault('store-write-failed', whyGone));
        if (waiting.length >= MAX_WAITING) {
          return reject(new StoreFault('store-write-failed', `${MAX_WAITING} operations wait for the record store.`));
        }
        const request = { id: nextId++, name, ...details } as unknown as ThreadRequest;
        waiting.push({ request, resolve, reject });
        send();
      }),
    ended: () => ended,
  };
}

/** The thread's module is next to this one, both in the source and in the published package. */
const storeThread = (): URL =>
  new URL(import.meta.url.endsWith('.ts') ? './thread.ts' : './thread.js', import.meta.url);
