import type { Plan } from '@idunn/config';
import type { LeaseMove } from '../../records/handover.ts';
import type { Deployable, Replica } from '../../records/replica.ts';
import { exited } from '../candidate/launch.ts';
import { otherThanLaunched } from '../checks/sealed.ts';
import {
  checksLeaseRow,
  handoverEndsFirst,
  handoverOverlaps,
  isFencedByServer,
  standsAlone,
} from '../checks/strategy.ts';
import { lockOut } from '../database/roles.ts';
import { schemaAtGrant } from '../migration/cut.ts';
import type { Decision } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { answerTo, can, isGone, isRunning, planOf } from '../steps/evidence.ts';
import {
  bestEffort,
  type FallibleSteps,
  fail,
  failOn,
  type RetryOptions,
  repeat,
  retryForever,
  type Steps,
  together,
} from '../steps/steps.ts';
import { keepsUnchanged, keptInHandover, stopKept } from './kept.ts';
import type { HandoverContext } from './progress.ts';
import { graceMs, letFinish } from './route-hold.ts';

const REMEDY = 'idunn doctor; after the deadline the handover is given up';
const waitingFor = ({ untilMs }: HandoverContext, what: string): RetryOptions => ({ what, remedy: REMEDY, untilMs });

/** Idunn asks the incumbent to stop writing. Where a raised epoch would not fence it, Idunn stops it (I1). */
export function* stopIncumbentWrites(h: HandoverContext): FallibleSteps {
  const holder = h.handover.move?.from.activation ?? null;
  if (handoverEndsFirst(h.e, h.handover)) {
    yield* stopPredecessors(h);
    yield* checkStillAtGate(h);
  } else if (holder !== null && !handoverOverlaps(h.e, h.handover)) {
    yield* relinquish(h, holder);
    yield* stopUnlessEpochFences(h, holder);
  }
}

/** One commit fences the incumbent and names the successor (I1). It is repeated until the rows show it. */
export function* moveLease(h: HandoverContext): Steps<Decision> {
  const { move, successor } = h.handover;
  if (move === null || h.plan.state === null) throw new Error('only a target with state is fenced');
  const stateSchema = schemaAtGrant(h.e, h.plan, h.plan.state);
  const overlap = handoverOverlaps(h.e, h.handover);
  const effect = { ...swapOf(successor.subject, h.plan, move), stateSchema, ...(overlap && { overlap }) };
  const moving = waitingFor(h, 'the lease row to move');
  const answer = yield* retryForever(h.e, effect, moving);
  if (answer.kind !== 'busy') return repeat(h.e, effect, moving);
  // The database is busy. The incumbent may hold its lock, so stop the incumbent before the next attempt.
  if (move.from.activation !== null && !overlap) yield* stopTree(h, move.from.activation);
  return repeat(h.e, effect, waitingFor(h, `the database of store ${answer.store}, which somebody holds`));
}

export function swapOf({ plan, release }: Deployable, { state, deadlines }: Plan, move: LeaseMove): EffectOf<'swap'> {
  if (state === null) throw new Error('only a target with state has a row to move');
  return { kind: 'swap', plan, move, release, stateSchema: state.schema, deadlineMs: deadlines.relinquishMs };
}

/**
 * Stops every process of the predecessors, of the successor's ended launches and of the activation that the row names.
 */
export function* stopPredecessors(h: HandoverContext): FallibleSteps {
  const { predecessors, spent, move, successor } = h.handover;
  const holder = move?.from.activation ?? null;
  const writer = predecessor(h, holder);
  if (writer !== undefined && checksLeaseRow(planOf(h.e, writer.plan)))
    yield* relinquish(h, writer.document.activation);
  yield* letFinish(h);
  const activations = new Set([...predecessors.map(({ document }) => document.activation), ...spent, holder]);
  yield* together(
    [...activations].flatMap((id) => (id === null || id === successor.launch.id ? [] : [stopTree(h, id)])),
  );
  // A predecessor that had ended by itself was not stopped, and may have left processes.
  if ([h.plan, ...predecessors.map(({ plan }) => planOf(h.e, plan))].some(keepsUnchanged)) {
    const asks = { round: `before ${successor.launch.id}`, graceMs: graceMs(h.plan), ...keptInHandover(h) };
    yield* stopKept(h.e, asks, h.untilMs);
  }
}

/** A gated program that ran before its grant must not get one. Idunn checks again before the row moves (I1). */
function* checkStillAtGate(h: HandoverContext): FallibleSteps {
  const { subject, launch } = h.handover.successor;
  if (launch.step !== 'current' || launch.observed.gate !== 'waiting') return;
  const effect = { kind: 'observe-process', handle: launch.handle, release: subject.release } as const;
  const observed = yield* retryForever(h.e, effect, waitingFor(h, `${launch.id} to wait at its gate`));
  if (observed === null) return yield fail(exited(launch.id));
  yield* failOn(otherThanLaunched(h.e, subject, launch, observed, h.handover.direction === 'back'));
}

/** Asks the holder to finish its writes. The lease moves even if it does not answer in time. */
function* relinquish(h: HandoverContext, activation: string): Steps {
  const { move, requestId } = h.handover;
  if (move === null || isGone(h.e, activation) || predecessor(h, activation) === undefined) return;
  const termMs = h.plan.deadlines.relinquishMs;
  const request = { activation, requestId, epoch: move.from.epoch, termMs, withinMs: Math.ceil(termMs / 2) };
  const effect = { kind: 'relinquish', ...request } as const;
  const isAsked = isRunning(h.e, effect) || answerTo(h.e, effect) !== undefined;
  // Let open requests finish first. After `relinquish` the holder rejects writes, and this kind of proxy would pass the
  // rejections on to clients.
  if (can(h.e).protectsOpenRequests === false && !isAsked) yield* letFinish(h);
  yield* bestEffort(h.e, effect, `${activation} to finish its writes`, 1);
}

/**
 * Stops the lease holder unless the new epoch fences it. The epoch fences only if both programs have read the nonce
 * back. For a dead holder, the read before its own grant counts.
 */
function* stopUnlessEpochFences(h: HandoverContext, holder: string): Steps {
  const { echoed, spent, successor } = h.handover;
  const replica = predecessor(h, holder);
  // Skip a holder that this fleet did not issue: the operator confirmed in a takeover that it is gone.
  if (replica === undefined && !spent.includes(holder) && !h.e.holder.issued) return;
  const isDead = spent.includes(holder) || isGone(h.e, holder);
  const holderEchoed = echoed.includes(holder) || (isDead && replica?.echoed === true);
  if (!holderEchoed || !echoed.includes(successor.launch.id)) yield* stopTree(h, holder);
  else if (isDead) yield* bestEffort(h.e, endProcessEffect(h, holder), `what is left of ${holder} to be gone`, 1);
}

/** Stops an activation and waits for proof that all of its processes are gone or locked out (I10). */
function* stopTree(h: HandoverContext, activation: string): Steps {
  const effect = endProcessEffect(h, activation);
  const what = `every process of ${activation} to be gone`;
  const plan = planOf(h.e, (predecessor(h, activation) ?? h.handover.successor.subject).plan);
  // If the database server fences the program, one attempt to stop it is enough. But a lock-out frees no port or
  // device, so a program that must run alone still has to exit.
  if (isFencedByServer(plan) && ![plan, h.plan].some(standsAlone)) yield* bestEffort(h.e, effect, what, 1);
  else {
    const { kind } = yield* retryForever(h.e, effect, waitingFor(h, what));
    const hasEnded = kind === 'gone' || (kind === 'parent-gone' && isFencedByServer(plan));
    if (!hasEnded) yield repeat(h.e, effect, waitingFor(h, `${what}: ${kind}`));
  }
  yield* lockOut(h.e, plan, activation, h.untilMs);
}

function endProcessEffect(h: HandoverContext, activation: string): EffectOf<'end-process'> {
  const handle = predecessor(h, activation)?.handle ?? null;
  return { kind: 'end-process', activation, handle, graceMs: graceMs(h.plan), ...keptInHandover(h) };
}

const predecessor = ({ handover }: HandoverContext, activation: string | null): Replica | undefined =>
  handover.predecessors.find(({ document }) => document.activation === activation);
