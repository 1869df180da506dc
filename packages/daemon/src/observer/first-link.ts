import type { LinkPort } from '@idunn/authority';
import type { Clock, Timers } from '@idunn/kernel';

/** An observer that is not linked this long after the daemon's start is in trouble. */
const START_LIMIT_MS = 20_000;

/**
 * The daemon answers before it has started its observer. The returned function waits until the observer was linked
 * once, or is overdue, so that nobody takes the start for a fault.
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
