import { type Clock, messageOf, type Timers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { AcmeDriver } from '../driver.ts';
import { OrderError } from '../problems.ts';
import { legoHome, obtainWildcard, type WildcardOrder } from './order.ts';

/** The time limit of an order. It must exceed lego's own wait for DNS records: an hour for the slowest provider. */
const ORDER_LIMIT_MINUTES = 70;

/** Orders wildcard certificates through lego, and stores them where the `AcmeDriver` reads them. */
export interface LegoDriver {
  order(order: WildcardOrder): ReturnType<AcmeDriver['order']>;
  /** Ends the name's order, if there is one. */
  cancel(name: string): Promise<void>;
  /** Deletes lego's own files for the name. */
  forget(name: string): Promise<void>;
  close(): void;
}

export function createLegoDriver(state: string, clock: Pick<Clock, 'wallMs'>, timers: Timers): LegoDriver {
  const running = new Map<string, { readonly stop: AbortController; readonly ended: Promise<unknown> }>();
  const closed = new AbortController();

  async function attempt(order: WildcardOrder, cancelled: AbortSignal): ReturnType<LegoDriver['order']> {
    const late = new AbortController();
    const withdraw = timers.after(ORDER_LIMIT_MINUTES * 60_000, () => late.abort());
    try {
      await obtainWildcard(order, { state, clock, signal: AbortSignal.any([cancelled, late.signal]) });
      return { kind: 'issued' };
    } catch (error) {
      if (cancelled.aborted) return { kind: 'cancelled' };
      if (late.signal.aborted) {
        const reason = `The DNS provider or the authority did not finish within ${ORDER_LIMIT_MINUTES} minutes.`;
        return { kind: 'fault', code: 'certificate-authority-unreachable', reason, notBeforeMs: null };
      }
      if (error instanceof OrderError) return { kind: 'fault', ...error.fault };
      return { kind: 'fault', code: 'certificate-not-stored', reason: `${messageOf(error)}.`, notBeforeMs: null };
    } finally {
      withdraw();
      running.delete(order.name);
    }
  }

  return {
    order(order) {
      const stop = new AbortController();
      const ended = attempt(order, AbortSignal.any([stop.signal, closed.signal]));
      running.set(order.name, { stop, ended });
      return ended;
    },
    async cancel(name) {
      running.get(name)?.stop.abort();
      await running.get(name)?.ended;
    },
    async forget(name) {
      await removeTree(legoHome(state, name));
    },
    close: () => closed.abort(),
  };
}
