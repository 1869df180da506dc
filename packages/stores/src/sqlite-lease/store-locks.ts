import type { StateContract, StateStore } from '@idunn/config';
import type { Clock, Timers } from '@idunn/kernel';
import { isBusy } from '@idunn/kernel/state-files';
import type { LeaseConnection } from './store-connection.ts';
import type { WarmConnections } from './warm-connections.ts';

/** The lock is retried without a pause for this long, and then once per millisecond. */
const EAGER_MS = 200;
const PAUSE_MS = 1;

/** Thrown when the deadline passes while another process holds the store's lock. */
export class Busy extends Error {
  readonly store: string;
  constructor(store: string) {
    super(`the store ${store} is held`);
    this.store = store;
  }
}

/** Retries work on a state's databases while another process locks them. Throws `Busy` at the deadline. */
export class StoreLocks {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  readonly #warm: WarmConnections;

  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: Timers, warm: WarmConnections) {
    this.#clock = clock;
    this.#timers = timers;
    this.#warm = warm;
  }

  /**
   * Runs `act` under the write locks of all the stores and commits. If one lock is busy, it releases all, which
   * prevents a deadlock.
   */
  async write<T>(
    stores: readonly StateStore[],
    state: StateContract,
    deadlineMs: number,
    act: (connections: readonly LeaseConnection[]) => T,
  ): Promise<T> {
    const startedMs = this.#clock.monotonicMs();
    for (;;) {
      const connections: LeaseConnection[] = [];
      let held = '';
      try {
        for (const store of stores) {
          held = store.id;
          const connection = this.#warm.open(state.root, store.path);
          connection.begin();
          connections.push(connection);
        }
        const result = act(connections);
        for (const connection of connections) connection.commit();
        return result;
      } catch (error) {
        for (const connection of connections) connection.rollback();
        if (!isBusy(error)) throw error;
      }
      await this.#pause(startedMs, deadlineMs, held);
    }
  }

  /** Repeats a read that met a recovery or an exclusive lock. */
  async retry<T>(store: StateStore, deadlineMs: number, act: () => T): Promise<T> {
    const startedMs = this.#clock.monotonicMs();
    for (;;) {
      try {
        return act();
      } catch (error) {
        if (!isBusy(error)) throw error;
      }
      await this.#pause(startedMs, deadlineMs, store.id);
    }
  }

  async #pause(startedMs: number, deadlineMs: number, held: string): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= deadlineMs) throw new Busy(held);
    const eager = nowMs - startedMs < EAGER_MS;
    await new Promise<void>((resolve) => {
      if (eager) setImmediate(resolve);
      else this.#timers.after(PAUSE_MS, resolve);
    });
  }
}
