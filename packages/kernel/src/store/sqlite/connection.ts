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
  let carryingOut = false;
  let gone: string | null = null;
  let nextId = 1;

  const send = (): void => {
    if (carryingOut || waiting.length === 0 || gone !== null) return;
    const turn = waiting.splice(0);
    for (const one of turn) sent.set(one.request.id, one);
    carryingOut = true;
    worker.postMessage(turn.map((one) => one.request));
  };

  const settle = (answer: ThreadAnswer): void => {
    const one = sent.get(answer.id);
    sent.delete(answer.id);
    if (answer.ok) one?.resolve(answer.value);
    else one?.reject(new StoreFault(answer.fault.code, answer.fault.message));
  };

  /**
   * Settles all requests when the thread is gone. A commit that was already sent may have taken effect, so its result
   * is `unknown`. All other requests fail.
   */
  const lose = (because: string): void => {
    gone = because;
    const unknown: CommitResult = { kind: 'unknown', because };
    for (const one of sent.values()) {
      if (one.request.name === 'commit') one.resolve(unknown);
      else one.reject(new StoreFault('store-unreadable', because));
    }
    for (const one of waiting) one.reject(new StoreFault('store-write-failed', because));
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
          carryingOut = false;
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
      lose(because);
      reject(new StoreFault('store-unreadable', because, { cause }));
    });
    worker.on('exit', () => {
      if (gone === null) lose('The record store is closed.');
      reject(new StoreFault('store-unreadable', 'The record store was closed while it was opened.'));
    });
  });

  return {
    ask: (name, details) =>
      new Promise((resolve, reject) => {
        if (gone !== null) return reject(new StoreFault('store-write-failed', gone));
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
