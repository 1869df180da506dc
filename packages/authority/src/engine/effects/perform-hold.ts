import { type Evidence, type Outcome, ok, pause } from '@idunn/kernel';
import type { EffectOf, EffectResult } from '../../decisions/steps/effects.ts';
import type { Performing } from './performing.ts';

const LOOK_MS = 50;
/** Most requests end within milliseconds, and a count that comes late lengthens the pause. */
const RECOUNT = { everyMs: 1, withinMs: 10 };

export function holdRoute({ machine }: Performing, effect: EffectOf<'hold-route'>): Promise<Outcome<'held'>> {
  const { kind: _, route, termMs, ...options } = effect;
  return machine.route.hold(route, termMs, options);
}

/**
 * Waits for the requests that are open now. Later requests are ignored, so a busy service does not prolong the wait. An
 * unresponsive proxy ends the wait.
 */
export async function awaitRequests(
  { ports: { clock, timers }, machine, signal }: Performing,
  { route, withinMs }: EffectOf<'await-requests'>,
): Promise<Outcome<EffectResult<'await-requests'>>> {
  const begunMs = clock.monotonicMs();
  for (let waitedMs = 0; waitedMs < withinMs && !signal.aborted; waitedMs = clock.monotonicMs() - begunMs) {
    const open = await machine.route.openOlderThan?.(route, waitedMs);
    if (open?.kind !== 'seen' || open.value === 0) break;
    await pause(timers, Math.min(LOOK_MS, withinMs - waitedMs), signal);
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
