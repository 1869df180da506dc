import type { Timers } from './clock.ts';

/** Resolves after `ms`, or as soon as `signal` is aborted. */
export function pause(timers: Pick<Timers, 'after'>, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    let withdraw = (): void => {};
    const done = (): void => {
      withdraw();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    signal?.addEventListener('abort', done);
    withdraw = timers.after(Math.max(0, ms), done);
  });
}

/** Resolves with the result of `work`, or with `late` after `ms`. The work is not cancelled. */
export function within<T>(timers: Timers, ms: number, work: Promise<T>): Promise<T | 'late'> {
  const late = Promise.withResolvers<'late'>();
  const withdraw = timers.after(Math.max(0, ms), () => late.resolve('late'));
  return Promise.race([work, late.promise]).finally(withdraw);
}

/** Resolves with the result of `work`, or rejects as soon as `signal` aborts. The work is not cancelled. */
export function unless<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  const aborted = Promise.withResolvers<never>();
  const abort = (): void => aborted.reject(signal.reason);
  if (signal.aborted) abort();
  signal.addEventListener('abort', abort);
  return Promise.race([work, aborted.promise]).finally(() => signal.removeEventListener('abort', abort));
}
