// The last checks before a handover, and the write that records the handover's intent.

import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { Handover } from '../../records/handover.ts';
import { overlapsAfterGrant } from '../../records/migration.ts';
import type { Deployable, Launch } from '../../records/replica.ts';
import type { DeployState, TransactionRecord } from '../../records/transaction.ts';
import { claimFor } from '../checks/claim.ts';
import { awaitDisclosure } from '../checks/disclosure.ts';
import { type Blocker, checkLease, incumbentsOf, type LeaseCheck } from '../checks/lease-check.ts';
import { observerAway } from '../checks/receipt.ts';
import { endsFirst, isAdmittedServing } from '../checks/strategy.ts';
import { interruptionWarnings } from '../jobs/interrupted.ts';
import { isRestart, passFreeze } from '../operator/freeze.ts';
import { deadlineMs, nextLookMs } from '../steps/deadline.ts';
import { enter, type Persist, persist, type Wait, wait } from '../steps/decision.ts';
import { type DeployEvidence, planOf, slotOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';

/** Context for the steps that lead up to the handover's intent. */
export interface CandidateContext {
  readonly tx: TransactionRecord;
  readonly e: DeployEvidence;
  readonly subject: Deployable;
  readonly launch: Launch;
  readonly plan: Plan;
  readonly untilMs: number | null;
}

export function candidateContext(
  tx: TransactionRecord,
  e: DeployEvidence,
  { phase, subject, launch }: Extract<DeployState, { launch: Launch }>,
): CandidateContext {
  const plan = planOf(e, subject.plan);
  return { tx, e, subject, launch, plan, untilMs: deadlineMs(tx, phase, plan) };
}

/** A wait before the fence, where the incumbent is still untouched (I7). */
export function lookAgain({ e, untilMs }: CandidateContext, what: string, blocker?: Blocker): Wait {
  const remedy = blocker?.remedy ?? 'idunn doctor; the old version keeps serving meanwhile';
  return wait(what, remedy, { untilMs, wakeAtMs: nextLookMs(e), incident: blocker?.incident });
}

/** Waits if a check reported a blocker. */
export function* blockedBy(at: CandidateContext, what: string | null, blocker?: Blocker): Steps {
  if (what !== null) yield lookAgain(at, what, blocker);
}

/**
 * Waits for the observer. Without it the candidate cannot become Ready, so Idunn leaves the incumbent untouched (I4).
 */
export function* awaitObserver(at: CandidateContext): Steps {
  yield* blockedBy(at, observerAway(at.e, at.launch.id)?.reason ?? null);
  yield* awaitDisclosure(at.e, at.untilMs);
}

/**
 * Waits for an unreachable process manager, which cannot confirm that the candidate is unchanged (I10). It also could
 * not confirm the exit of an incumbent that must stop first, which would leave nothing serving (I7). A restart skips
 * the wait, because it has no incumbent to protect.
 */
export function* awaitManager(at: CandidateContext): Steps {
  const unreachable = managerAway(at);
  if (unreachable !== null) yield lookAgain(at, `an answer from ${unreachable.reason.replace(/\.$/, '')}`);
}

/** The reason to wait while systemd, the container engine or Nomad is unreachable. */
export function managerAway({ tx, e, plan, launch }: CandidateContext): Refusal | null {
  if (tx.request.kind === 'continuity') return null;
  const incumbents = incumbentsOf(e);
  const ending =
    tx.stopsFirst || endsFirst(e, plan, incumbents) ? incumbents.map(({ document }) => document.activation) : [];
  for (const id of [launch.id, ...ending]) {
    const { process } = slotOf(e, id);
    if (process.kind === 'seen' && process.value.unanswered !== undefined) {
      return refusal('manager-unreachable', `${process.value.unanswered}.`);
    }
  }
  return null;
}

/**
 * True if another restart owns the target. With `endsFirst`, an aborted restart also counts until it is cleaned up,
 * because the old processes must be gone before the new one writes (I1).
 */
export function isRestarting(
  tx: TransactionRecord,
  { target: { restart, takenBy } }: DeployEvidence,
  endsFirst: boolean,
): boolean {
  if (restart === null || restart === tx.id) return false;
  return takenBy === restart || (endsFirst && takenBy === null);
}

/**
 * Waits for a running restart. Unless frozen, a deployment asks the restart to yield, so that a failing release can
 * always be replaced.
 */
export function* awaitRestart(at: CandidateContext): Steps {
  const { tx, e } = at;
  if (!isRestarting(tx, e, tx.stopsFirst ?? endsFirst(e, at.plan, incumbentsOf(e)))) return;
  const { takenBy, restart, awaitedBy } = e.target;
  const owner = takenBy === null ? `${restart}, which is being cleared away` : `${takenBy}, which owns the service`;
  if (isRestart(tx) || awaitedBy === tx.id) yield lookAgain(at, owner);
  yield* passFreeze(tx, e, 'warming');
  yield persist(tx.state, { target: { awaitedBy: tx.id } });
}

export type FreeLease = Extract<LeaseCheck, { kind: 'free' }>;

/** Waits until Idunn may move the lease, and returns the lease. Returns `null` for a target without state. */
export function* awaitLease(at: CandidateContext): FallibleSteps<FreeLease | null> {
  if (at.plan.state === null) return null;
  const lease = checkLease(at.tx, at.e, at.plan, at.launch.id);
  if (lease.kind === 'free') return lease;
  return yield lease.kind === 'refused' ? fail(lease.why) : lookAgain(at, lease.what, lease);
}

export function* writeClaim({ e, subject, untilMs }: CandidateContext, lease: FreeLease | null): FallibleSteps {
  const claim = lease === null ? null : claimFor(e, subject, lease.epoch);
  if (claim !== null) yield* attempt(e, claim, { what: 'the owner claim beside the state', untilMs });
}

/** One compare-and-swap takes the target and records the intent. From then on the lease row shows the progress (I6). */
export function recordIntent(at: CandidateContext, lease: FreeLease | null, echoed: readonly string[]): Persist {
  const { tx, e, subject, launch } = at;
  // If the candidate is not launched yet, the lease move is recorded later, once it is warming.
  const to = lease !== null && launch.step === 'current' ? { epoch: lease.epoch, activation: launch.id } : null;
  const handover: Handover = {
    direction: directionOf(tx, e, subject),
    requestId: e.fresh.request,
    successor: { subject, launch },
    spent: [],
    relaunches: 0,
    predecessors: incumbentsOf(e),
    move: lease === null ? null : { from: lease.row, to: to ?? lease.row },
    origin: lease?.row ?? null,
    echoed,
    ...(tx.stopsFirst && { stopsFirst: true }),
    ...(overlapsAfterGrant(tx) && isAdmittedServing(e) && { overlaps: true }),
  };
  const warnings = tx.request.kind === 'continuity' ? [] : interruptionWarnings(tx, e);
  return enter(
    { phase: 'incumbent-fenced', passage: handover, stuck: null },
    {
      note: lease === null ? MARKS.notApplicable : undefined,
      ...(warnings.length > 0 && { warnings }),
      target: { takenBy: tx.id, highestEpoch: lease?.epoch ?? e.target.highestEpoch },
      ...(lease?.takenOver === true ? { extra: [{ kind: 'takeover', id: tx.target, value: null }] } : {}),
    },
  );
}

/** An automatic restart hands over in the direction `back`, which needs no new Ready receipt (I4). */
export function directionOf(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): Handover['direction'] {
  const same = e.target.admitted?.incarnation === subject.incarnation;
  return tx.request.kind === 'continuity' && same ? 'back' : 'forward';
}
