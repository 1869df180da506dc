import { stat } from 'node:fs/promises';
import type { LeasePort, LeaseRows, Marking, OwnerClaim, StateSight, SwapAnswer, SwapRequest } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Evidence, type Outcome, systemTimers, type Timers, unknown } from '@idunn/kernel';
import type { ExchangeRequest, FinishRequest } from './exchange.ts';
import { WorkerLink, type WorkerMethod } from './worker-link.ts';

/** The limit on threads. States on further disks share them. */
const WORKER_LIMIT = 8;
/** A read that takes longer than this returns unknown (I10). */
const READ_LIMIT_MS = 5_000;
/** The limit on state roots whose device is cached. */
const REMEMBERED_ROOTS = 10_000;

/** The lease port on SQLite in WAL mode. */
export interface SqliteLease extends Required<Omit<LeasePort, 'openRole' | 'lockOut' | 'writers'>> {
  /** Runs the steps of `exchange.ts` in the disk's thread, so that no read opens a store between two renames. */
  exchange(state: StateContract, request: ExchangeRequest): Promise<Outcome<boolean>>;
  finishExchange(state: StateContract, request: FinishRequest): Promise<Outcome<boolean>>;
  /**
   * Closes the connections to one state, so that the daemon has none of its files open. Until the next `prepare` or
   * `swap`, each read closes its connections too.
   */
  release(state: StateContract): Promise<void>;
  /** Closes the connections and ends the threads. */
  close(): Promise<void>;
}

/** The worker's script and the timers for read timeouts. Tests replace them. */
interface Deps {
  readonly worker: URL;
  readonly timers: Timers;
}
const DEFAULT_DEPS: Deps = {
  worker: new URL(import.meta.url.endsWith('.ts') ? './worker.ts' : './worker.js', import.meta.url),
  timers: systemTimers,
};

/**
 * Creates the driver. Each disk has its own thread, so a hung disk delays neither the main loop nor states on other
 * disks. A read on such a disk returns unknown after a timeout, and later reads do so at once until the disk responds.
 */
export const createSqliteLease = (deps: Partial<Deps> = {}): SqliteLease =>
  new ThreadedLease({ ...DEFAULT_DEPS, ...deps });

class ThreadedLease implements SqliteLease {
  readonly #deps: Deps;
  readonly #links = new Map<number, WorkerLink>();
  readonly #devices = new Map<string, number>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  prepare(state: StateContract): Promise<Outcome<LeaseRows>> {
    return this.#call('prepare', state);
  }

  read(state: StateContract): Promise<Evidence<LeaseRows>> {
    return this.#reading('read', state);
  }

  writeNonce(state: StateContract, nonce: string): Promise<Outcome<'written'>> {
    return this.#call('writeNonce', state, nonce);
  }

  swap(state: StateContract, request: SwapRequest): Promise<SwapAnswer> {
    return this.#call('swap', state, request);
  }

  adopt(state: StateContract, epoch: number): Promise<Outcome<LeaseRows>> {
    return this.#call('adopt', state, epoch);
  }

  look(state: StateContract): Promise<Evidence<StateSight>> {
    return this.#reading('look', state);
  }

  mark(state: StateContract, marking: Marking): Promise<Outcome<string>> {
    return this.#call('mark', state, marking);
  }

  sync(state: StateContract): Promise<Outcome<'durable'>> {
    return this.#call('sync', state);
  }

  readClaim(state: StateContract): Promise<Evidence<OwnerClaim>> {
    return this.#reading('readClaim', state);
  }

  writeClaim(state: StateContract, claim: OwnerClaim, over: OwnerClaim | null): Promise<Outcome<'written'>> {
    return this.#call('writeClaim', state, claim, over);
  }

  exchange(state: StateContract, request: ExchangeRequest): Promise<Outcome<boolean>> {
    return this.#call('exchange', state, request);
  }

  finishExchange(state: StateContract, request: FinishRequest): Promise<Outcome<boolean>> {
    return this.#call('finishExchange', state, request);
  }

  release(state: StateContract): Promise<void> {
    return this.#call('release', state);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#links.values()].map((link) => link.close()));
    this.#links.clear();
  }

  async #reading<T>(method: 'read' | 'readClaim' | 'look', state: StateContract): Promise<Evidence<T>> {
    const link = await this.#linkOf(state.root);
    const silent = unknown(`the disk of ${state.root} has not answered for ${READ_LIMIT_MS} ms`);
    if (link.overdue) return silent;
    const answer = link.call(method, state) as Promise<Evidence<T>>;
    // On a busy machine a new thread takes seconds to start, which says nothing about the disk.
    if (link.starting !== null) await Promise.race([link.starting, answer]);
    return new Promise((resolve, reject) => {
      const cancel = this.#deps.timers.after(READ_LIMIT_MS, () => {
        link.overdue = true;
        resolve(silent);
      });
      const settled = (): void => {
        cancel();
        link.overdue = false;
      };
      answer.finally(settled).then(resolve, reject);
    });
  }

  async #call<T>(method: WorkerMethod, state: StateContract, ...more: readonly unknown[]): Promise<T> {
    const link = await this.#linkOf(state.root);
    // The cast is safe: the worker implements the same port.
    return (await link.call(method, state, ...more)) as T;
  }

  async #linkOf(root: string): Promise<WorkerLink> {
    return this.#linkFor(this.#devices.get(root) ?? (await this.#lookUp(root)));
  }

  /**
   * Finds a root's device. The answer is cached, because it only selects the thread and a swap must not wait for a
   * `stat`.
   */
  async #lookUp(root: string): Promise<number> {
    const device = await deviceOf(root);
    if (this.#devices.size >= REMEMBERED_ROOTS) this.#devices.clear();
    this.#devices.set(root, device);
    return device;
  }

  #linkFor(device: number): WorkerLink {
    const slot = this.#links.has(device) || this.#links.size < WORKER_LIMIT ? device : this.#shared(device);
    const known = this.#links.get(slot);
    if (known !== undefined && !known.ended) return known;
    const link = new WorkerLink(this.#deps.worker);
    this.#links.set(slot, link);
    return link;
  }

  #shared(device: number): number {
    return [...this.#links.keys()][device % WORKER_LIMIT] ?? device;
  }
}

/** The device of a state root. A missing root gets 0, because any thread may handle it. */
async function deviceOf(root: string): Promise<number> {
  try {
    return (await stat(root)).dev;
  } catch {
    return 0;
  }
}
