// Stops a transaction whose build is no longer permitted, before or during its handover.

import { refusal } from '@idunn/kernel';
import { isPhase, phaseRow } from '../../model/phase-table.ts';
import { isInStages, type TransactionRecord } from '../../records/transaction.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { isRevoked, type PermitContext, passPermit, whyNotPermitted, whySourceRevoked } from '../checks/permit.ts';
import { type HandoverContext, mayAbort, mayBeTorn } from '../handover/progress.ts';
import { abandon } from '../recovery/abandon.ts';
import { endProcess } from '../recovery/clearing.ts';
import { giveUp } from '../recovery/failing.ts';
import { supersede } from '../recovery/supersede.ts';
import { deadlineMs, isPast } from '../steps/deadline.ts';
import { conclude, type Decision, persist, resultAbout } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { decideBy, type FallibleSteps, failOn, type Steps } from '../steps/steps.ts';

/**
 * The build that a transaction deploys, from its seal to its admission. During a rollback this is the incumbent's
 * build.
 */
export function subjectOf({ state, request }: Pick<TransactionRecord, 'state' | 'request'>): Subject | null {
  if ('passage' in state) return state.passage?.successor.subject ?? null;
  if (state.phase === 'sealing' || state.phase === 'flipping') return state.site;
  if (state.phase === 'planned') return 'subject' in request ? request.subject : null;
  return 'subject' in state ? state.subject : null;
}
type Subject = PermitContext['subject'];

/** Before its fence, a transaction continues only while its build is permitted. Returns `null` if it may continue. */
export function barredBeforeFence(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const { state } = tx;
  if (state.phase === 'scaling') return endScaling(tx, e);
  if (!isPhase(state.phase) || !phaseRow(state.phase).cancellable) return null;
  const next = decideBy(permitted(tx, e));
  if (next === undefined) return awaitForcedStop(tx, e);
  // A rollout does its own waiting, because it keeps its share and continues to judge it.
  if (next.kind === 'wait' && state.phase === 'warming' && isInStages(tx)) return null;
  return next.kind === 'failure' ? giveUp(tx, e, next.why) : next;
}

function* permitted(tx: TransactionRecord, e: DeployEvidence): FallibleSteps {
  const { state, request } = tx;
  const subject = subjectOf(tx);
  // A further replica or an arrival only continues a build that already runs.
  const purpose = request.kind === 'up' || request.kind === 'rollback' ? 'deploy' : 'restart';
  if (subject !== null) return yield* passPermit({ tx, e, subject }, purpose);
  if (state.phase === 'materialized' || state.phase === 'sealed') {
    yield* failOn(whySourceRevoked(e, planOf(e, state.plan)));
  }
}

/**
 * Restarts the phase's clock while Idunn stops an incumbent that must not run. Its drain may outlast the candidate's
 * deadline, which would leave nothing serving.
 */
function awaitForcedStop(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const { state, clock } = tx;
  const { awaitedBy, restart } = e.target;
  if (awaitedBy !== tx.id || restart === null) return null;
  if (state.phase !== 'activation-issued' && state.phase !== 'warming') return null;
  if (e.isTakingOff !== true && !incumbentsOf(e).some(({ build }) => isRevoked(e, build))) return null;
  const untilMs = deadlineMs(tx, state.phase, planOf(e, state.subject.plan));
  const isHalfOver = untilMs !== null && isPast(e, (clock.startedAt.monotonicMs + untilMs) / 2);
  return isHalfOver ? persist(state, { clock: 'restart' }) : null;
}

/** Ends scaling if Idunn is stopping the first replica because its build must not run. */
function endScaling({ state, target }: TransactionRecord, e: DeployEvidence): Decision | null {
  const { admitted, down } = e.target;
  const why =
    admitted === null
      ? refusal('nothing-to-scale', `${target} was taken down: ${down?.reason ?? 'it has no live version.'}`)
      : whyNotPermitted(e, admitted.build, 'restart');
  return why === null ? null : conclude(state, 'aborted', resultAbout(admitted, why));
}

/** Ends a handover to a revoked build, in either direction. A partial lease move is finished first (I6). */
export function* checkPermit(h: HandoverContext): Steps {
  if (mayBeTorn(h)) return;
  const { tx, e, state, kind, handover } = h;
  const next = decideBy(passPermit({ tx, e, subject: handover.successor.subject }, 'restart'));
  if (next === undefined) return yield* leaveIfStuck(h);
  if (next.kind !== 'failure') return yield next;
  if (kind === 'restart' || !h.persistent) return yield yield* abandon(h, next.why, !mayAbort(h));
  // No rollback is possible. The transaction frees the target, and `ForcedStops` then stops the build.
  if (state.phase !== 'returning') return yield yield* supersede(h, next.why, 'operator-required');
  yield* endProcess(e, state.candidate.launch, planOf(e, state.candidate.subject.plan));
  const reason = `${state.why.reason} There is no way back: ${next.why.reason}`;
  yield yield* supersede(h, state.why.code === next.why.code ? next.why : { ...next.why, reason }, 'operator-required');
}

/**
 * Handles a revoked outgoing build in a stuck handover. Such a handover may last indefinitely, and the build would keep
 * the route meanwhile.
 */
function* leaveIfStuck(h: HandoverContext): Steps {
  const { e, state } = h;
  if (state.stuck === null) return;
  if (state.phase === 'returning') {
    const { subject, launch } = state.candidate;
    if (isRevoked(e, subject.build)) yield* endProcess(e, launch, planOf(e, subject.plan));
  } else if (incumbentsOf(e).some(({ build }) => isRevoked(e, build))) {
    yield yield* supersede(h, state.stuck, 'operator-required');
  }
}
