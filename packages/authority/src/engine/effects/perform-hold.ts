import { type Evidence, type Outcome, ok, pause } from '@idunn/kernel';
import type { EffectOf, EffectResult } from '../../decisions/steps/effects.ts';
import type { Performing } from './performing.ts';

const LOOK_MS = 50;
/** Open requests are recounted this quickly, because most end within milliseconds and any delay adds to the pause. */
const RECOUNT = { everyMs: 1, withinMs: 10 };

export function holdRoute({ machine }: Performing, effect: EffectOf<'hold-route'>): Promise<Outcome<'held'>> {
  const { kind: _, route, termMs, ...options } = effect;
  return machine.route.hold(route, termMs, options);
}

/**
 * Polls until the proxy counts no more requests. `await-requests` counts only those that are open now, so a busy
 * service does not prolong it. An unresponsive proxy ends the wait.
 */
export async function awaitRequests(
  { ports: { clock, timers }, machine, signal }: Performing,
  effect: EffectOf<'await-requests'> | EffectOf<'quiesce-route'>,
): Promise<Outcome<EffectResult<'await-requests'>>> {
  const { route, withinMs } = effect;
  const begunMs = clock.monotonicMs();
  for (let waitedMs = 0; waitedMs < withinMs && !signal.aborted; waitedMs = clock.monotonicMs() - begunMs) {
    const open =
      effect.kind === 'quiesce-route'
        ? await machine.route.quiesce?.(route, effect.options)
        : await machine.route.openOlderThan?.(route, waitedMs);
    if (open?.kind !== 'seen' || open.value === 0) break;
    const againMs = Math.max(RECOUNT.everyMs, Math.ceil(waitedMs / 2));
    await pause(timers, Math.min(againMs, LOOK_MS, withinMs - waitedMs), signal);
  }
  return ok({ tookMs: clock.monotonicMs() - begunMs });
}

/** Counts the requests that an incarnation still serves during a hold, after a moment for them to end. */
export async function countInFlight(
  { ports: { clock, timers }, machine, signal }: Performing,
  { route, incarnation }: EffectOf<'in-flight'>,
): Promise<Evidence<number>> {
  const untilMs = clock.monotonicMs() + RECOUNT.withinMs;
  for (;;) {
    const open = await machine.route.open(route, incarnation);
    if (open.kind !== 'seen' || open.value === 0 || signal.aborted || clock.monotonicMs() >= untilMs) return open;
    await pause(timers, RECOUNT.everyMs, signal);
  }
}
