import type { LinkPort } from '@idunn/authority';
import type { Clock, Timers } from '@idunn/kernel';

/** The time that the observer has to connect after the daemon starts. */
const START_LIMIT_MS = 20_000;

/**
 * The API is up before the observer. The returned function waits until the observer has connected once or is overdue,
 * so that a normal startup does not look like a fault.
 */
export function firstLink(
  link: Pick<LinkPort, 'standing' | 'onStanding'>,
  { clock, timers }: { readonly clock: Pick<Clock, 'monotonicMs'>; readonly timers: Timers },
): () => Promise<void> {
  const untilMs = clock.monotonicMs() + START_LIMIT_MS;
  const linked = Promise.withResolvers<void>();
  const look = (): void => {
    if (link.standing().kind === 'up') linked.resolve();
  };
  link.onStanding(look);
  look();
  return async () => {
    const cancel = timers.after(Math.max(0, untilMs - clock.monotonicMs()), linked.resolve);
    await linked.promise;
    cancel();
  };
}
