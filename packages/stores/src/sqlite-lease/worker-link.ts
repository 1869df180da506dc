import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { LeasePort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';

export type WorkerMethod =
  Exclude<keyof LeasePort, 'openRole' | 'lockOut' | 'writers'> | 'exchange' | 'finishExchange' | 'release';

export interface WorkerCall {
  readonly id: number;
  readonly method: WorkerMethod;
  readonly args: readonly [StateContract, ...unknown[]];
}

export type WorkerAnswer =
  | { readonly id: number; readonly value: unknown }
  /** An exception in our own code. Database errors arrive as values. */
  | { readonly id: number; readonly fault: string };

interface Pending {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

/** A worker thread and its pending calls. It keeps this process alive only while a call is pending. */
export class WorkerLink {
  readonly #worker: Worker;
  readonly #pending = new Map<number, Pending>();
  #calls = 0;
  /** True when the thread has ended; the next call needs another link. */
  ended = false;

  /** True while a reply is overdue, which suggests that the thread is stuck in a system call. */
  overdue = false;

  /** Resolves once the thread has loaded its code, and is `null` from then on. */
  starting: Promise<unknown> | null;

  constructor(program: URL) {
    const started = Promise.withResolvers<void>();
    this.starting = started.promise.then(() => (this.starting = null));
    this.#worker = new Worker(program);
    this.#worker.unref();
    this.#worker.on('message', (answer: WorkerAnswer | 'started') =>
      answer === 'started' ? started.resolve() : this.#settle(answer),
    );
    this.#worker.on('error', (error: Error) => this.#end(error));
    this.#worker.on('exit', () => this.#end(new Error('the lease worker ended')));
  }

  call(method: WorkerMethod, state: StateContract, ...more: readonly unknown[]): Promise<unknown> {
    const id = ++this.#calls;
    this.#worker.ref();
    const answered = new Promise<unknown>((resolve, reject) => {
      this.#pending.set(id, { resolve, reject });
    });
    this.#worker.postMessage({ id, method, args: [state, ...more] } satisfies WorkerCall);
    return answered;
  }

  /** Closes every connection, then ends the thread. */
  async close(): Promise<void> {
    if (this.ended) return;
    const exited = once(this.#worker, 'exit');
    this.#worker.ref();
    this.#worker.postMessage('close');
    await exited;
  }

  #settle(answer: WorkerAnswer): void {
    const pending = this.#pending.get(answer.id);
    this.#pending.delete(answer.id);
    if (this.#pending.size === 0) this.#worker.unref();
    if ('fault' in answer) pending?.reject(new Error(answer.fault));
    else pending?.resolve(answer.value);
  }

  #end(error: Error): void {
    this.ended = true;
    for (const pending of this.#pending.values()) pending.reject(error);
    this.#pending.clear();
  }
}
