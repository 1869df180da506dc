import { holdRequestsFor } from '@idunn/config';
import { SLOW_REQUESTS, slowRequestsRemedy } from '../candidate/pause.ts';
import { handoverEndsFirst } from '../checks/strategy.ts';
import { act, persist, selfEndingWait } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { answerTo, isEnded, isRunning } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';
import type { HandoverContext, UntimedHandover } from './progress.ts';

/** The router holds more kinds of requests in each of three rounds. A round lasts one drain time. */
const ROUNDS = 3;
/** A wait below this share of `deadlines.handover_ms` is not worth a write to the records. */
const NEGLIGIBLE_SHARE = 0.1;

/**
 * The `quiesce-route` effect while the step is unfinished, and otherwise `null`. The step is finished once the effect
 * has answered, and either its time was negligible or the handover's clock has been restarted.
 */
function pendingEffect(h: UntimedHandover): EffectOf<'quiesce-route'> | null {
  const { tx, e, plan, handover, progress, persistent } = h;
  const { route, drainMs, deadlines } = plan;
  const waitMs = tx.pause?.holdMs ?? 0;
  if (persistent || waitMs === 0 || route === null || route.proxy !== undefined) return null;
  if (!handoverEndsFirst(e, handover) || progress.at === 'granted' || e.answers['hold-route'] !== undefined)
    return null;
  if (handover.predecessors.every(({ document }) => isEnded(e, document.activation))) return null;

  const options = { drainMs, waitMs, requests: holdRequestsFor(route, e.target.explicitWaits) };
  const effect = { kind: 'quiesce-route', route: route.name, withinMs: ROUNDS * drainMs, options } as const;
  const answered = answerTo(e, effect);
  if (answered === undefined) return effect;
  return answered.atMs - tx.clock.startedAt.monotonicMs > NEGLIGIBLE_SHARE * deadlines.handoverMs ? effect : null;
}

/** Time added to a deadline while the old version may still be finishing its requests. */
export const quiesceMs = (h: UntimedHandover): number => pendingEffect(h)?.withinMs ?? 0;

/**
 * Before an incumbent is stopped, the router lets it finish its open requests, and still sends it quick ones. The
 * handover's deadlines then begin again. That is recorded, so that a later daemon does not find them used up (I6).
 */
export function* quiesceRoute(h: HandoverContext): Steps {
  const effect = pendingEffect(h);
  if (effect === null) return;
  const outcome = answerTo(h.e, effect)?.outcome;
  if (outcome !== undefined) {
    yield persist(h.state, { clock: 'restart', foreignMs: outcome.ok ? outcome.value.tookMs : 0 });
  }
  if (!isRunning(h.e, effect)) yield act(effect);
  yield selfEndingWait(SLOW_REQUESTS, slowRequestsRemedy(h.plan), { code: 'drain', untilMs: h.untilMs });
}
