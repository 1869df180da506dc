import type { Machine } from './edge/machine.ts';

export type Handler<A> = (argument: A) => void | Promise<void>;

/**
 * The result of calling handlers. `done` means that none was asynchronous, so the caller can go on in the same tick.
 */
export type HandlerRun = { readonly kind: 'done' } | { readonly kind: 'running'; readonly promise: Promise<unknown> };

/** Calls the handlers concurrently. A handler that throws counts as a rejection. */
export function runHandlers<A>(handlers: readonly Handler<A>[], argument: A): HandlerRun {
  try {
    const pending = handlers.map((handler) => handler(argument)).filter((result) => result instanceof Promise);
    return pending.length === 0 ? { kind: 'done' } : { kind: 'running', promise: Promise.all(pending) };
  } catch (error) {
    return { kind: 'running', promise: Promise.reject(error) };
  }
}

/** Resolves `true` if `promise` resolves in time, and `false` if the limit comes first. Rejects if `promise` does. */
export async function within(promise: Promise<unknown>, limitMs: number, machine: Machine): Promise<boolean> {
  const limit = Promise.withResolvers<false>();
  const withdraw = machine.after(limitMs, () => {
    limit.resolve(false);
  });
  try {
    return await Promise.race([promise.then(() => true as const), limit.promise]);
  } finally {
    withdraw();
  }
}
