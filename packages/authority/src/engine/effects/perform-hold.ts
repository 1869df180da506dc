import { type Outcome, ok, pause } from '@idunn/kernel';
import type { EffectOf, EffectResult } from '../../decisions/steps/effects.ts';
import type { Performing } from './performing.ts';

const LOOK_MS = 50;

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
