// The calls of a copier of files that must answer within a time.
import { once } from 'node:events';
import { type Outcome, type Timers, within } from '@idunn/kernel';
import { outcomeOf } from './attempt.ts';
import type { StorePlace } from './store-copier.ts';

const tooLong = (withinMs: number): Error => new Error(`it took more than ${withinMs} ms`);

/** Has a store's sender upload what has changed, and returns the position that holds it. */
export function flushInTime(
  timers: Timers,
  store: StorePlace,
  sender: { flush(): Promise<number> } | null,
  withinMs: number,
): Promise<Outcome<number>> {
  const flushing = async (): Promise<number> => {
    if (sender === null) throw new Error('their copying has not begun');
    const position = await within(timers, withinMs, sender.flush());
    if (position === 'late') throw tooLong(withinMs);
    return position;
  };
  return outcomeOf('files-not-stored', store, flushing());
}

/** Runs the last upload of a store. `finishing` settles once that upload has ended, which may be after a refusal. */
export function finishInTime(
  { timers, closing }: { readonly timers: Timers; readonly closing: AbortSignal },
  store: StorePlace,
  withinMs: number,
  storeAll: (signal: AbortSignal) => Promise<number>,
): { readonly outcome: Promise<Outcome<number>>; readonly finishing: Promise<unknown> } {
  const late = new AbortController();
  const withdraw = timers.after(withinMs, () => late.abort());
  const signal = AbortSignal.any([late.signal, closing]);
  const tooLate = once(signal, 'abort').then(() => Promise.reject(tooLong(withinMs)));
  const storing = storeAll(signal);
  const outcome = outcomeOf('files-not-stored', store, Promise.race([tooLate, storing])).finally(() => {
    withdraw();
    late.abort();
  });
  return { outcome, finishing: storing.catch(() => {}) };
}
