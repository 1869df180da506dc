import type { Refusal } from '@idunn/kernel';
import type { Handover, LeasePosition } from '../../records/handover.ts';
import { fencedMigration } from '../../records/migration.ts';
import {
  type Deployable,
  deployableOf,
  launchOf,
  type ObservedLaunch,
  type Replica,
  replicaOf,
} from '../../records/replica.ts';
import type { TargetRecord } from '../../records/target.ts';
import { handoverEndsFirst, runsBeforeGrant } from '../checks/strategy.ts';
import {
  type HandoverContext,
  mayBeTorn,
  mayHaveMoved,
  planFor,
  programActivationMs,
  progressOf,
} from '../handover/progress.ts';
import { fitsCut, foreignRow } from '../migration/cut.ts';
import { wayOut } from '../migration/failing.ts';
import { isExpired } from '../operator/withdrawing.ts';
import { type Decision, enter, type Persist, persist, resultAbout, wait } from '../steps/decision.ts';
import { type DeployEvidence, isGone, planOf } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';
import { abort, withDiagnostics } from './failing.ts';

/** Abandons a handover. `fenced` is false only while nothing has moved and the incumbent can simply continue. */
export function* abandon(h: HandoverContext, cause: Refusal, fenced: boolean): Steps<Decision> {
  const { tx, e, state, handover } = h;
  const { subject, launch } = handover.successor;
  if (h.kind === 'restart') return yield* abortHandover(e, handover.successor, cause);
  if (h.kind === 'return') {
    if (state.stuck?.code !== cause.code) return callOperator(state, subject, cause);
    return wait(`the old version to come back: ${cause.reason}`, cause.remedy, { wakeAtMs: e.now.monotonicMs + 1_000 });
  }
  if (!fenced) {
    const withdraw = { activation: handover.origin?.activation ?? null, requestId: handover.requestId };
    const outcome = cause.code === 'cancelled-by-operator' ? 'cancelled' : isExpired(tx) ? 'expired' : 'aborted';
    return yield* abortHandover(e, { subject, launch, withdraw }, cause, outcome);
  }

  const why = yield* withDiagnostics(e, launch, handover.overlaps ? withOverlapAdvice(cause) : cause);
  // The phase `route-observed` has counted the program's time already.
  return { ...afterFailure(h, why), foreignMs: state.phase === 'route-observed' ? 0 : programActivationMs(e) };
}

/** Begins the return or the undo of a deployment that has failed after its fence, or calls the operator. */
function afterFailure(h: HandoverContext, why: Refusal): Persist {
  const { tx, e, state, handover } = h;
  const { subject } = handover.successor;
  const migration = fencedMigration(tx);
  const way = migration === undefined ? 'return' : wayOut(h, migration, why);
  if (way !== 'return') return way;
  // An arrival needs no operator: the next arrival repairs rows that differ.
  if (mayBeTorn(h) && tx.request.kind !== 'arrive') return callOperator(state, subject, why);
  // The incumbent can open this state, so the record of this migration (`cut`) is cleared. If an earlier migration left
  // a cut, a cut stays until a build is admitted.
  if (migration) return { ...beginReturn(e, handover, why), ...(migration.earlier ? {} : { cut: null }) };
  const remedy = whyBarred(e, handover);
  return remedy === null ? beginReturn(e, handover, why) : callOperator(state, subject, { ...why, remedy });
}

/** Suggests stop-then-start. No rehearsal runs both versions at once, so none finds a lock that they compete for. */
const withOverlapAdvice = (why: Refusal): Refusal => ({
  ...why,
  remedy:
    `${why.remedy} If it cannot start while the old version runs, set strategy = "stop-then-start" and a reason ` +
    'under [rollout] in the binding.',
});

/** Aborts a transaction that has taken the target, and frees the target in the same commit. */
export function* abortHandover(...what: Parameters<typeof abort>): Steps<Decision> {
  return { ...(yield* abort(...what)), target: { takenBy: null } };
}

/** The transaction can neither finish nor roll back. Idunn notifies the operator once and keeps trying. */
export const callOperator = (state: HandoverContext['state'], build: Deployable | null, why: Refusal): Persist =>
  persist({ ...state, stuck: why }, { result: { outcome: 'operator-required', ...resultAbout(build, why) } });

/**
 * Returns the remedy if a rollback is forbidden, and otherwise `null`. It is forbidden if the candidate may have
 * written a schema that the incumbent does not accept. A candidate that the lease row never named wrote nothing (I1,
 * I9).
 */
export function whyBarred(e: DeployEvidence, handover: Handover): string | null {
  const incumbent = handover.predecessors[0];
  const written = planFor(e, handover).state;
  if (incumbent !== undefined && !fitsCut(e.target.cut, planOf(e, incumbent.plan))) {
    return 'The old version cannot open the migrated state: deploy a corrected build, or restore the backup.';
  }
  if (incumbent === undefined || written === null || !mayHaveMoved(progressOf(e, handover), handover.origin))
    return null;
  const accepts = planOf(e, incumbent.plan).state?.accepts ?? [];
  if (accepts.includes(written.schema)) return null;
  const until = 'until then the new version is started again and again';
  return `The old version does not accept state schema ${written.schema}: deploy a build that does; ${until}.`;
}

/** Records the intent to give the lease and the route back. */
export function beginReturn(
  e: DeployEvidence,
  handover: Handover,
  why: Refusal,
  taking: Pick<Partial<TargetRecord>, 'takenBy'> = {},
): Persist {
  const incumbent = handover.predecessors[0];
  const candidate = { ...handover.successor, spent: handover.spent };
  const back =
    incumbent === undefined || isShutOut(e, handover, incumbent) ? null : reverseHandover(e, handover, incumbent);
  const highestEpoch = Math.max(back?.move?.to.epoch ?? 0, e.target.highestEpoch);
  return enter(
    { phase: 'returning', why, candidate, passage: back, settled: false, gone: false, stuck: null },
    { note: why.code, target: { ...taking, highestEpoch } },
  );
}

/**
 * True if the incumbent cannot open the state, which can happen after a restore of the state or of the records. A row
 * at epoch 0 is new, so it does not count.
 */
const isShutOut = (e: DeployEvidence, handover: Handover, incumbent: Replica): boolean =>
  leaseStaysPut(e, handover, incumbent) && (foreignRow(e, planOf(e, incumbent.plan))?.epoch ?? 0) > 0;

/** The same handover with the two sides swapped, under the next epoch. */
function reverseHandover(e: DeployEvidence, handover: Handover, incumbent: Replica): Handover {
  const { subject, launch } = handover.successor;
  const running: ObservedLaunch | null = launch.step === 'observed' || launch.step === 'current' ? launch : null;
  const progress = progressOf(e, handover);
  const row =
    progress.at === 'granted' || handover.move === null
      ? (handover.move?.to ?? null)
      : 'row' in progress
        ? progress.row
        : null;
  const from = leaseStaysPut(e, handover, incumbent)
    ? (row ?? handover.move?.to ?? null)
    : positionOfReplica(incumbent);
  // The epoch exceeds the candidate's too, even if that row is in another location or was never granted (I5).
  const highest = Math.max(handover.move?.to.epoch ?? 0, e.target.highestEpoch);
  const epoch = from === null ? null : Math.max(from.epoch, highest) + 1;
  // Without a gate, the incumbent would write beside the candidate from its start.
  const startsAlone = runsBeforeGrant(planOf(e, incumbent.plan)) && handoverEndsFirst(e, handover);
  return {
    direction: 'back',
    requestId: e.fresh.request,
    successor: { subject: deployableOf(incumbent), launch: launchOf(incumbent) },
    spent: [],
    relaunches: 0,
    predecessors:
      running === null ? [] : [replicaOf(subject, running, from?.epoch ?? null, handover.echoed.includes(running.id))],
    move: from === null || epoch === null ? null : { from, to: { epoch, activation: incumbent.document.activation } },
    origin: null,
    echoed: handover.echoed,
    ...((handover.stopsFirst || startsAlone) && { stopsFirst: true }),
    ...(handover.overlaps && !isGone(e, incumbent.document.activation) && { overlaps: true }),
  };
}

/** True if both sides keep their lease rows in the same location. Otherwise the incumbent's row never moved. */
export function leaseStaysPut(e: DeployEvidence, { successor }: Handover, incumbent: Replica): boolean {
  const [successorLease, incumbentLease] = [successor.subject.plan, incumbent.plan].map(
    (digest) => planOf(e, digest).state?.lease,
  );
  return successorLease === incumbentLease;
}

const positionOfReplica = ({ epoch, document }: Replica): LeasePosition | null =>
  epoch === null ? null : { epoch, activation: document.activation };
