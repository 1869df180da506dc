// Makes the router hold new requests during a handover, so that clients wait instead of getting an error.

import { holdMsFor, holdRequestsFor, LONG_HOLD_MS, type Plan } from '@idunn/config';
import { movesFrom } from '../../records/migration.ts';
import { handoverEndsFirst, handoverOverlaps } from '../checks/strategy.ts';
import { isPast, sinceMs } from '../steps/deadline.ts';
import { act, type Decision, selfEndingWait } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { answerTo, can, type DeployEvidence, isEnded } from '../steps/evidence.ts';
import { bestEffort, retryAfter, type Steps } from '../steps/steps.ts';
import { keepsUnchanged } from './kept.ts';
import type { HandoverContext } from './progress.ts';

/** The time between SIGTERM and SIGKILL during a handover. */
export const graceMs = ({ state, deadlines }: Plan): number =>
  state === null ? deadlines.stopMs : deadlines.relinquishMs;

/** A rollback launches the incumbent once. A program that needs more relaunches than this is unlikely to stay up. */
export const HOPEFUL_RELAUNCHES = 2;

/**
 * Whether requests should wait longer than usual: a process was serving, and a successor is expected. It is false for a
 * program that keeps crashing, so that its clients get their 503 quickly.
 */
const isWorthWaiting = ({ tx, kind, state, handover }: HandoverContext): boolean =>
  kind !== 'restart' &&
  state.stuck === null &&
  handover.relaunches <= HOPEFUL_RELAUNCHES &&
  (kind === 'return' || handover.predecessors.length > 0 || movesFrom(tx.migration) !== undefined);

/**
 * Returns the effect that holds the route, or `null` if this handover holds no requests. A hold has two durations.
 * During `termMs` the router sends no request to any member. `termMs` is short, so that a surviving old process soon
 * gets requests again if the daemon dies. `waitMs` is how long a request may wait for a member.
 */
function holdEffect(h: HandoverContext): EffectOf<'hold-route'> | null {
  const { tx, e, plan } = h;
  if (plan.route === null || !can(e).holdsRequests || handoverOverlaps(e, h.handover)) return null;
  // The further replicas serve while the first is restarted. If none does, the router holds requests by itself.
  if (h.kind === 'restart' && keepsUnchanged(plan) && (plan.replicas ?? 1) > 1) return null;
  const { name, holdMs, holdRequests } = plan.route;
  const hold = { kind: 'hold-route', route: name, termMs: holdMs } as const;
  if (!isWorthWaiting(h)) return hold;

  const waitMs = holdMsFor(plan, tx.pause?.expectedMs ?? null, e.target.explicitWaits);
  const requests = holdRequestsFor(plan.route, e.target.explicitWaits);
  const largerQueue = requests > holdRequests ? { requests } : null;
  const longWait = waitMs > holdMs ? { waitMs } : null;

  if (!handoverEndsFirst(e, h.handover)) return { ...hold, ...largerQueue, ...longWait };
  // Nothing renews the hold while a process stops, so a long hold must also cover the time of the stop.
  const stopMs = FINISH_MS + graceMs(plan);
  const longTerm = longWait && { ...longWait, termMs: Math.min(holdMs + stopMs, LONG_HOLD_MS) };
  return { ...hold, ...largerQueue, ...longTerm, cutAfterMs: Math.max(plan.drainMs, stopMs) };
}

/** Whether the lease has no holder and no predecessor must exit first. Such a handover needs no hold. */
const stopsNobody = ({ e, handover }: HandoverContext): boolean =>
  handover.move?.from.activation === null && !handoverEndsFirst(e, handover);

/** How long ago a crashed engine may have begun this handover's hold. `null` if no earlier hold is possible. */
export function earlierHoldWithinMs(h: HandoverContext): number | null {
  const { tx, e, handover } = h;
  const hold = holdEffect(h);
  const isHeld = handover.move === null ? handoverEndsFirst(e, handover) : !stopsNobody(h);
  if (hold === null || !isHeld || answerTo(e, hold) !== undefined || tx.begunAt === null) return null;
  return sinceMs(tx.begunAt, e.now);
}

/**
 * The router holds new requests while the lease moves, because an incumbent that has stopped writing would reject them.
 * A router that cannot hold costs 503s, not safety.
 */
export function* holdRoute(h: HandoverContext): Steps {
  const { e } = h;
  const effect = holdEffect(h);
  if (effect === null || stopsNobody(h)) return;
  const held = answerTo(e, effect);
  // Publishing a route ends its hold, so the hold is requested again after a publication.
  if (held?.outcome.ok === true && wasPublishedSince(e, held.atMs)) yield act(effect);
  yield* bestEffort(e, effect, 'the router to hold new requests', 1);
}

/**
 * If the incumbent stops first, the gap lasts until the candidate has started. Idunn renews the hold meanwhile, so that
 * a late request waits as long as an early one. It also ends a long hold once waiting is no longer useful.
 */
export function keepHolding(h: HandoverContext, decision: Decision): Decision {
  const effect = holdEffect(h);
  if (decision.kind !== 'wait' || effect === null) return decision;
  const held = answerTo(h.e, effect);
  if (held?.outcome.ok !== true || wasPublishedSince(h.e, held.atMs)) return decision;
  const renewal = decision.reached === undefined ? act(effect) : { ...act(effect), reached: decision.reached };
  if ('waitMs' in held.effect && effect.waitMs === undefined) return renewal;
  if (h.untilMs === null || !handoverEndsFirst(h.e, h.handover)) return decision;
  const dueMs = held.atMs + Math.max(1, Math.floor(effect.termMs / 2));
  return isPast(h.e, dueMs) ? renewal : { ...decision, wakeAtMs: Math.min(decision.wakeAtMs ?? dueMs, dueMs) };
}

const wasPublishedSince = (e: DeployEvidence, sinceMs: number): boolean =>
  Object.values(e.answers).some(({ effect, atMs }) => effect.kind === 'publish-route' && atMs >= sinceMs);

/** How long open requests may take before Idunn stops the replica that serves them. */
export const FINISH_MS = 500;
const LOOK_MS = 10;

/** While the router holds new requests, the predecessors get a moment to finish their open ones (I12). */
export function* letFinish(h: HandoverContext): Steps {
  const { e } = h;
  const hold = holdEffect(h);
  const held = hold === null ? undefined : answerTo(e, hold);
  if (hold === null || held?.outcome.ok !== true) return;
  const untilMs = held.atMs + Math.min(FINISH_MS, Math.floor(hold.termMs / 2));
  const lapsedMs = held.atMs + hold.termMs;
  for (const { incarnation, document } of h.handover.predecessors) {
    if (isEnded(e, document.activation)) continue;

    const count = { kind: 'in-flight', route: hold.route, incarnation } as const;
    const answered = answerTo(e, count);
    const isFresh = answered !== undefined && answered.atMs >= held.atMs;
    // Renew an expired hold, unless the proxy is so slow that every request count takes longer than a hold.
    if (isPast(e, lapsedMs) && !(isFresh && answered.atMs >= lapsedMs)) yield act(hold);
    if (!isFresh) return yield act(count);

    const isIdle = can(e).countsOpenRequests && answered.outcome.ok && answered.outcome.value === 0;
    if (isIdle || isPast(e, untilMs)) continue;
    const what = `the requests that ${incarnation} is serving`;
    const wakeAtMs = Math.min(answered.atMs + LOOK_MS, untilMs);
    yield retryAfter(e, count, selfEndingWait(what, 'they are cut at the deadline', { untilMs, wakeAtMs }));
  }
}
