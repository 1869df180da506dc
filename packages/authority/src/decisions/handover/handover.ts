import type { Refusal } from '@idunn/kernel';
import type { Plan } from '@idunn/release';
import type { Phase } from '../../model/phase.ts';
import { phaseRow } from '../../model/phase-table.ts';
import type { Handover, LeasePosition } from '../../records/handover.ts';
import type { ReadyProofRecord } from '../../records/proof.ts';
import { deployableOf, launchOf, type ObservedLaunch, type Replica, replicaOf } from '../../records/replica.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { DeployState, HANDOVER_PHASES, StateOf, TransactionRecord } from '../../records/transaction.ts';
import { issueRecord } from '../candidate/launch.ts';
import { receiptAtHand } from '../checks/receipt.ts';
import { handoverStandsAlone } from '../checks/strategy.ts';
import { isRestart } from '../operator/freeze.ts';
import { expiredAtMs } from '../operator/withdrawing.ts';
import { aborting, withLastWords } from '../recovery/failing.ts';
import { isSuperseded, supersede } from '../recovery/supersede.ts';
import { deadlineMs } from '../steps/deadline.ts';
import { type Decision, type Entered, type ExtraWrite, enter, persist, wait } from '../steps/decision.ts';
import type { Confirmation } from '../steps/effects.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import type { HandoverContext, Kept } from './passage-frame.ts';
import { decidePassage, mayBeTorn, mayHaveMoved, planFor, progressOf } from './progress.ts';
import { firstWriteDueMs, writeGapMs } from './write-gap.ts';

export type HandoverState = StateOf<(typeof HANDOVER_PHASES)[number]>;

/** `incumbent-fenced` to `route-observed`: forward through the handover that the intent covers. */
export function decideHandover(tx: TransactionRecord, e: DeployEvidence, state: HandoverState): Decision {
  const { passage: handover } = state;
  const plan = planFor(e, handover);
  const where = progressOf(e, handover);
  const frame: HandoverContext = {
    tx,
    e,
    passage: handover,
    plan,
    untilMs: state.stuck === null ? (expiredAtMs(tx, e) ?? untilMs(tx, e, handover, where.at === 'granted')) : null,
    persistent: state.stuck !== null,
    keep: (next, more = {}) => keep(tx, e, state, next, more),
    giveUp: (why, fenced) => giveUpForward(tx, e, state, why, fenced && (mayBeTorn(e, where, plan) ? 'torn' : 'whole')),
    arrived: (epoch) => arrived(e, state, plan, epoch),
    confirmed: (epoch, seen) => admit(tx, e, state, epoch, seen),
  };
  if (isSuperseded(e, state.stuck) && !mayBeTorn(e, where, plan)) {
    return supersede(e, state, handover, where, state.stuck, plan.deadlines.stopMs);
  }
  return decidePassage(frame);
}

/**
 * The deadline of the furthest phase that is seen to be entered: its own span from then on, and at most what the spans
 * up to it come to from the intent on. An engine that did not see it begin knows only the latter, and a launch anew has
 * what is left of it.
 */
function untilMs(tx: TransactionRecord, e: DeployEvidence, handover: Handover, granted: boolean): number | null {
  const plan = planFor(e, handover);
  const phase = deadlinePhase(e, granted);
  const spanMs = deadlineMs(tx, phase, plan);
  // What cannot overlap has its whole launch in here.
  const launchMs = handoverStandsAlone(e, handover) ? plan.deadlines.startMs + plan.deadlines.warmingMs : 0;
  const summedMs = spanMs === null ? null : spanMs + launchMs;
  const own = phaseRow(phase).deadline.at(-1);
  const enteredMs = e.marks.reached[phase];
  if (summedMs === null || own === undefined || enteredMs === undefined || handover.relaunches > 0) return summedMs;
  return Math.min(summedMs, enteredMs + plan.deadlines[own] + (granted ? 0 : launchMs));
}

function deadlinePhase(e: DeployEvidence, granted: boolean): Phase {
  if (!granted) return 'incumbent-fenced';
  const { reached } = e.marks;
  if (reached['route-observed'] !== undefined) return 'route-observed';
  if (reached['route-published'] !== undefined) return 'route-published';
  return 'write-lease-granted';
}

/** A handover that went on, durable in the phase it is in. */
export function keep(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: HandoverState,
  handover: Handover,
  more: Kept,
): Decision {
  const { subject } = handover.successor;
  return persist(
    { ...state, passage: handover },
    {
      ...(more.foreignMs === undefined ? {} : { foreignMs: more.foreignMs }),
      ...(more.highestEpoch === undefined ? {} : { target: { highestEpoch: more.highestEpoch } }),
      ...(more.issued === undefined
        ? {}
        : { extra: [{ kind: 'activation', id: more.issued, value: issueRecord(tx, e, subject, more.issued) }] }),
    },
  );
}

function giveUpForward(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: HandoverState,
  why: Refusal,
  fenced: false | 'torn' | 'whole',
): Decision {
  const { subject, launch } = state.passage.successor;
  return withLastWords(e, launch, why, (told) => {
    if (fenced === false) {
      const { origin, requestId } = state.passage;
      const withdraw = { activation: origin?.activation ?? null, requestId };
      return enter(aborting({ subject, launch, withdraw }, told, expiredAtMs(tx, e) === null ? 'aborted' : 'expired'), {
        entered: [{ phase: 'aborting', note: told.code }],
        clock: 'restart',
        target: { takenBy: null },
      });
    }
    if (fenced === 'torn') return stuck(state, told);
    const barred = whyBarred(e, state.passage);
    if (barred !== null) return stuck(state, { ...told, remedy: barred });
    return returning(e, state.passage, told);
  });
}

/**
 * The way back stands open when the incumbent accepts every schema that the candidate may have written: one that the
 * row never named, launched in the place of what cannot overlap, wrote nothing (I1, I9).
 */
export function whyBarred(e: DeployEvidence, handover: Handover): string | null {
  const incumbent = handover.predecessors[0];
  const written = planFor(e, handover).state;
  if (incumbent === undefined || written === null || !mayHaveMoved(progressOf(e, handover), handover.origin))
    return null;
  const accepts = planOf(e, incumbent.plan).state?.accepts ?? [];
  if (accepts.includes(written.schema)) return null;
  const until = 'until then the candidate is started again and again';
  return `The incumbent does not accept state schema ${written.schema}: deploy a build that does; ${until}.`;
}

/** Neither forward by the deadline nor back: the person is told once, and the relaunching goes on. */
function stuck(state: HandoverState, why: Refusal): Decision {
  const { incarnation, revision } = state.passage.successor.subject;
  return persist(
    { ...state, stuck: why },
    { result: { outcome: 'operator-required', refusal: why, incarnation, revision } },
  );
}

/** The way back from a handover, durable as it begins. */
export function returning(
  e: DeployEvidence,
  handover: Handover,
  why: Refusal,
  taking: Pick<Partial<TargetRecord>, 'takenBy'> = {},
): Decision {
  const incumbent = handover.predecessors[0];
  const candidate = { ...handover.successor, spent: handover.spent };
  const back = incumbent === undefined ? null : backwards(e, handover, incumbent);
  const next: DeployState = {
    phase: 'returning',
    why,
    candidate,
    passage: back,
    settled: false,
    gone: false,
    stuck: null,
  };
  const highest = back?.move?.to.epoch ?? e.target.highestEpoch;
  return enter(next, {
    entered: [{ phase: 'returning', note: why.code }],
    clock: 'restart',
    target: { ...taking, highestEpoch: Math.max(highest, e.target.highestEpoch) },
  });
}

/** A promotion backwards: the same handover with the two sides changed over, under the next epoch. */
function backwards(e: DeployEvidence, handover: Handover, incumbent: Replica): Handover {
  const { subject, launch } = handover.successor;
  const running: ObservedLaunch | null = launch.step === 'observed' || launch.step === 'current' ? launch : null;
  const where = progressOf(e, handover);
  const row =
    where.at === 'granted' || handover.move === null ? (handover.move?.to ?? null) : 'row' in where ? where.row : null;
  const from = leaseStaysPut(e, handover, incumbent) ? (row ?? handover.move?.to ?? null) : ownRow(incumbent);
  // Above the candidate's row as well, also where the way back leads elsewhere and no record of ours granted it (I5).
  const highest = Math.max(handover.move?.to.epoch ?? 0, e.target.highestEpoch);
  const epoch = from === null ? null : Math.max(from.epoch, highest) + 1;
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
  };
}

/** Both sides keep their rows in one place; where they do not, the incumbent's is as the incumbent left it. */
export function leaseStaysPut(e: DeployEvidence, { successor }: Handover, incumbent: Replica): boolean {
  const [here, there] = [successor.subject.plan, incumbent.plan].map((digest) => planOf(e, digest).state?.lease);
  return here === there;
}

const ownRow = ({ epoch, document }: Replica): LeasePosition | null =>
  epoch === null ? null : { epoch, activation: document.activation };

/** The records that the hot path left out, in one commit; they are durable before the fence clears. */
function arrived(e: DeployEvidence, state: HandoverState, plan: Plan, epoch: number | null): Decision {
  const { reached } = e.marks;
  const line = (phase: Phase, applies: boolean): Entered => {
    const atMs = reached[phase];
    const note = applies ? undefined : 'not-applicable';
    return { phase, ...(note === undefined ? {} : { note }), ...(atMs === undefined ? {} : { atMs }) };
  };
  const entered = [
    line('write-lease-granted', epoch !== null),
    line('ready-observed', true),
    line('route-published', plan.route !== null),
    line('route-observed', plan.route !== null),
  ];
  // An engine that comes after this one, and an observer that does not, still have what it was published on.
  const handover: Handover = { ...state.passage, receipt: receiptAtHand(e, state.passage) };
  const next: DeployState = { ...state, passage: handover, phase: 'route-observed' };
  return { kind: 'persist', state: next, entered, foreignMs: ownActivationMs(e) };
}

/** From the grant to `active` the program itself was starting. */
const ownActivationMs = (e: DeployEvidence): number => {
  const from = e.marks.reached['write-lease-granted'];
  const to = e.marks.reached['ready-observed'];
  return from === undefined || to === undefined ? 0 : Math.max(0, to - from);
};

/** The fence clears and the candidate is admitted in the same commit (I3). */
export function admit(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: HandoverState,
  epoch: number | null,
  seen: Confirmation,
): Decision {
  const { subject, launch } = state.passage.successor;
  if (launch.step !== 'current') throw new Error('only a current launch is admitted');
  const dueMs = firstWriteDueMs(e, state.passage, epoch);
  if (dueMs !== null) return wait(`the first write of ${launch.id}`, 'it ends by itself', { wakeAtMs: dueMs });
  const requests = countedIn(e, seen);
  const replica = replicaOf(subject, launch, epoch, state.passage.echoed.includes(launch.id));
  const leaving = state.passage.predecessors;
  const { incarnation, revision } = subject;
  return {
    kind: 'persist',
    state: { phase: 'draining', admitted: replica, leaving },
    entered: [
      { phase: 'fence-cleared' },
      { phase: 'draining', ...(leaving.length === 0 ? { note: 'nothing leaves' } : {}) },
    ],
    clock: 'restart',
    target: {
      admitted: { ...replica, ...admissionOf(tx, e, replica), runningSince: e.now },
      stranded: null,
      takenBy: null,
    },
    extra: proofOf(tx, e, state.passage, replica),
    leaves: 'detach',
    result: {
      outcome: tx.request.kind === 'continuity' ? 'restored' : 'admitted',
      incarnation,
      revision,
      refusal: null,
      writeGapMs: writeGapMs(e, state.passage, epoch),
      ...(requests === null ? {} : { requests }),
    },
  };
}

/** The proxy counts from the first hold of a switch; of one without a hold nobody knows. */
export const countedIn = (e: DeployEvidence, { report }: Confirmation): Confirmation['report'] =>
  e.answers['hold-route']?.outcome.ok === true ? report : null;

/** The same release again is no admission of its own. */
function admissionOf(tx: TransactionRecord, e: DeployEvidence, { incarnation }: Replica) {
  const { admitted } = e.target;
  return isRestart(tx) && admitted?.incarnation === incarnation
    ? { transaction: admitted.transaction, admittedAt: admitted.admittedAt }
    : { transaction: tx.id, admittedAt: e.now };
}

/** The receipt that it is admitted on becomes durable with the admission. */
function proofOf(
  tx: TransactionRecord,
  e: DeployEvidence,
  handover: Handover,
  replica: Replica,
): readonly ExtraWrite[] {
  const { activation } = replica.document;
  const ready = receiptAtHand(e, handover);
  if (ready === null || ready.epoch !== replica.epoch) return [];
  const value: ReadyProofRecord = {
    schema: 'idunn.ready-proof/v1',
    activation,
    target: tx.target,
    incarnation: replica.incarnation,
    epoch: ready.epoch,
    presenceSequence: ready.sequence,
    receipt: ready.receipt,
    envelope: ready.envelope ?? null,
    transaction: tx.id,
    at: e.now,
  };
  return [{ kind: 'ready-proof', id: activation, value }];
}
