// Keeps a transaction from starting a service of a region on a machine that does not have the service's claim.

import type { Plan } from '@idunn/config';
import { catalogue, type Refusal, refusal } from '@idunn/kernel';
import { isPhase, phaseRow } from '../../model/phase-table.ts';
import { isFurther } from '../../model/replica-name.ts';
import { isMove } from '../../records/move.ts';
import { onDuty } from '../../records/target.ts';
import { isInStages, type TransactionRecord } from '../../records/transaction.ts';
import { handoverContext } from '../handover/context.ts';
import { type HandoverContext, mayHaveMoved, planFor } from '../handover/progress.ts';
import { revokeGrant } from '../migration/grant.ts';
import { grantOf } from '../migration/undo.ts';
import { abandon } from '../recovery/abandon.ts';
import { endProcess } from '../recovery/clearing.ts';
import { giveUp } from '../recovery/failing.ts';
import { supersede } from '../recovery/supersede.ts';
import { deadlineMs, isPast, nextLookMs } from '../steps/deadline.ts';
import { type Decision, type Wait, wait } from '../steps/decision.ts';
import type { Effect } from '../steps/effects.ts';
import { answerTo, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { decideBy, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import { isRegional, whyNotClaimed, whyNotHome, whyRestoredElsewhere } from './home.ts';

/**
 * Before its fence, a transaction may continue only at the service's home (R1). Returns `null` if it may continue, and
 * otherwise a wait or a failure. If a move is pending, the transaction fails, so that the move never waits for a freeze
 * or for something that only the move can resolve.
 */
export function awayFromHome(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const { request, state } = tx;
  if (isMove(request) || !isPhase(state.phase) || !phaseRow(state.phase).cancellable) return null;
  const plan = planIn(tx, e);
  if (request.kind === 'continuity') {
    const why = whyNotClaimed(tx.target, e.home, plan);
    return why === null ? null : giveUp(tx, e, why);
  }
  const why = whyBlocked(tx, e, plan);
  if (why === null) return null;
  const untilMs = deadlineMs(tx, state.phase, plan);
  return isHopeless(e, why) || isPast(e, untilMs) ? giveUp(tx, e, why) : waitForHome(e, why, untilMs);
}

function whyBlocked(tx: TransactionRecord, e: DeployEvidence, plan: Plan | null): Refusal | null {
  if (e.target.move !== undefined && tx.clock.frozenSince !== null) {
    return refusal('service-moving', `${tx.target} has to move, and ${tx.id} was frozen.`);
  }
  if (e.target.move !== undefined && isInStages(tx)) {
    return refusal('service-moving', `${tx.target} has to move, and ${tx.id} was in the stages of a rollout.`);
  }

  const current = onDuty(e.target);
  const runsRegional = current !== null && isRegional(e.plans[current.plan]);
  const stops = tx.request.kind === 'down' || tx.request.kind === 'remove';
  // A further replica is removed by its target's transaction, which may be the move itself.
  if (stops && (isFurther(tx.target) || whyRestoredElsewhere(e.home) !== null)) return null;
  // A service that is local to this machine may have the same name as one in the region.
  if (stops && current !== null && !runsRegional) return null;
  // If this machine is in no region, a running regional service can still be stopped or replaced.
  return whyNotHome(tx.target, e.home, isRegional(plan) || (runsRegional && e.home !== undefined));
}

function planIn({ state }: TransactionRecord, e: DeployEvidence): Plan | null {
  if ('subject' in state && state.subject !== null) return planOf(e, state.subject.plan);
  if ('plan' in state && state.plan !== undefined) return planOf(e, state.plan);
  const planned = answerTo(e, { kind: 'plan', ref: null })?.outcome;
  return planned?.ok === true ? planned.value.plan : null;
}

/**
 * Checks the claim again before every start and grant of a handover, in either direction. Returns `next` if that may go
 * ahead. Without the claim the handover waits, or gives up if the service is elsewhere or about to move.
 */
export function underClaim(tx: TransactionRecord, e: DeployEvidence, next: Decision): Decision {
  const { state } = tx;
  if (isMove(tx.request) || !('passage' in state) || state.passage === null) return next;
  if (state.phase === 'returning' && state.settled) return next;
  const why = whyNotClaimed(tx.target, e.home, planFor(e, state.passage));
  if (why === null) return next;
  const h = handoverContext(tx, e, state, state.passage);
  // The region can neither read nor set aside data that is half restored. So a restore needs the claim only to begin.
  if (isRestoring(tx)) return next;

  const isBlocked =
    next.kind === 'act'
      ? [next.effect, ...(next.beside ?? [])].some(needsClaim)
      : next.kind === 'persist' && isRestoring(next);
  const isLeavingHome = e.target.move !== undefined || e.home?.kind === 'elsewhere';
  // A successor that already has its grant continues to its admission. Any other successor would never get a grant.
  if (isLeavingHome && (isBlocked || h.progress.at !== 'granted')) return decideBy(giveWay(h, why));
  return isBlocked ? waitForHome(e, why, null) : next;
}

const isRestoring = ({ migration }: Pick<TransactionRecord, 'migration'>): boolean =>
  migration?.restoreEpoch !== undefined && migration.step !== 'restored';

const needsClaim = (effect: Effect): boolean =>
  effect.kind === 'swap' ? effect.move.to.activation !== null : STARTS.has(effect.kind);

const STARTS: ReadonlySet<Effect['kind']> = new Set(['start', 'grant', 'start-companion', 'pin-copy', 'migrate']);

function* giveWay(h: HandoverContext, why: Refusal): Steps<Decision> {
  const { tx, e, state, kind, progress, handover } = h;
  if (kind === 'deployment' && tx.migration?.step === 'backed-up') yield* revokeGrant(e, grantOf(h, tx.migration));
  const isLeaseUnmoved = kind === 'deployment' && progress.at !== 'granted' && !mayHaveMoved(progress, handover.origin);
  if (isLeaseUnmoved || kind === 'restart') return yield* abandon(h, why, false);
  if (state.phase === 'returning') {
    yield* endProcess(e, state.candidate.launch, planOf(e, state.candidate.subject.plan));
  }
  return yield* supersede(h, why, 'aborted');
}

/** Like `awayFromHome`, as a step of a static release. Its caller watches the deadline. */
export function* awaitHome(e: DeployEvidence, why: Refusal | null, untilMs: number | null): FallibleSteps {
  if (why !== null) yield isHopeless(e, why) ? fail(why) : waitForHome(e, why, untilMs);
}

const isHopeless = (e: DeployEvidence, { code }: Refusal): boolean =>
  catalogue[code].retry === 'final' || e.target.move !== undefined;

const waitForHome = (e: DeployEvidence, { reason, remedy }: Refusal, untilMs: number | null): Wait =>
  wait(`the claim: ${reason}`, remedy, { untilMs, wakeAtMs: nextLookMs(e) });
