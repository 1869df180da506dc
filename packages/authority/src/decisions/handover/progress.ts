import { type Plan, traitsOf } from '@idunn/config';
import type { Handover, LeaseMove, LeasePosition } from '../../records/handover.ts';
import { type ObservedLaunch, type Replica, replicaOf } from '../../records/replica.ts';
import type { HANDOVER_PHASES, StateOf, TransactionRecord } from '../../records/transaction.ts';
import { agreedPosition, readRows, samePosition } from '../checks/rows.ts';
import { handoverEndsFirst } from '../checks/strategy.ts';
import { type Persist, persist } from '../steps/decision.ts';
import { type DeployEvidence, isGone, planOf } from '../steps/evidence.ts';

/** Context for every step of a handover. */
export interface HandoverContext {
  readonly kind: 'deployment' | 'restart' | 'return';
  readonly tx: TransactionRecord;
  readonly e: DeployEvidence;
  readonly state: StateOf<(typeof HANDOVER_PHASES)[number] | 'returning'>;
  readonly handover: Handover;
  /** The successor's plan. */
  readonly plan: Plan;
  readonly progress: HandoverProgress;
  readonly untilMs: number | null;
  /** No rollback is possible, so Idunn relaunches a failed successor indefinitely (I9). */
  readonly persistent: boolean;
}

/** What is known of a handover before its deadline is computed. */
export type UntimedHandover = Omit<HandoverContext, 'untilMs'>;

/** The handover's progress, according to the lease row. */
export type HandoverProgress =
  | { readonly at: 'granted'; readonly epoch: number | null }
  /** The row is unchanged since the intent was recorded, or `halfway` has given the move up. */
  | { readonly at: 'before-move'; readonly row: LeasePosition }
  | { readonly at: 'moving' }
  /** The successor was relaunched. A new move is recorded once it is warming. */
  | { readonly at: 'relaunched'; readonly row: LeasePosition | null }
  | { readonly at: 'unreadable'; readonly detail: string };

export const planFor = (e: DeployEvidence, handover: Handover): Plan => planOf(e, handover.successor.subject.plan);

export function currentLaunch({ handover }: HandoverContext): ObservedLaunch {
  const { launch } = handover.successor;
  if (launch.step !== 'current') throw new Error('only a current launch is granted anything');
  return launch;
}

/** The time from the grant to `active`, or else until now, counts as the program's, not Idunn's. */
export function programActivationMs({ marks: { reached }, now }: DeployEvidence): number {
  const fromMs = reached['write-lease-granted'];
  return fromMs === undefined ? 0 : Math.max(0, (reached['ready-observed'] ?? now.monotonicMs) - fromMs);
}

/** Makes a change to the handover's record durable. */
export const amend = (h: HandoverContext, change: Partial<Handover>): Persist =>
  persist({ ...h.state, passage: { ...h.handover, ...change } });

/** Once an intent exists, progress comes from the lease row, never from the recorded phase (I6). */
export function progressOf(e: DeployEvidence, handover: Handover): HandoverProgress {
  const { launch } = handover.successor;
  const { move } = handover;
  if (move === null)
    return launch.step === 'current' ? { at: 'granted', epoch: null } : { at: 'relaunched', row: null };
  if (e.rows.kind !== 'seen') {
    return { at: 'unreadable', detail: e.rows.kind === 'unknown' ? e.rows.because : 'the stores carry no row' };
  }

  const reading = readRows(e.rows.value, move);
  if (reading.kind === 'differing') return { at: 'unreadable', detail: reading.detail };
  if (reading.kind === 'moving') return halfway(e, handover, move);
  const row = reading.position;
  const isTo = row.epoch === move.to.epoch && row.activation === move.to.activation;
  const isFrom = row.epoch === move.from.epoch && row.activation === move.from.activation;
  if (!isTo && !isFrom) {
    return { at: 'unreadable', detail: `the row names ${row.activation ?? 'nobody'} with lease ${row.epoch}` };
  }
  if (move.to.activation !== launch.id) return { at: 'relaunched', row };
  return isTo ? { at: 'granted', epoch: row.epoch } : { at: 'before-move', row };
}

/**
 * The progress of a partial lease move, which is normally finished first. In PostgreSQL a move cannot finish once its
 * launch has ended and is locked out (P2). PostgreSQL has only one lease row, so the next move can begin where this one
 * stopped.
 */
function halfway(e: DeployEvidence, handover: Handover, { to }: LeaseMove): HandoverProgress {
  if (!traitsOf(planFor(e, handover).state).isFencedByLogin) return { at: 'moving' };
  const { id } = handover.successor.launch;
  const row = { epoch: to.epoch, activation: null };
  if (to.activation !== id) return { at: 'relaunched', row };
  return isGone(e, id) ? { at: 'before-move', row } : { at: 'moving' };
}

/** The successor's launch that the row names or named last; `null` if it never named one. */
export function holderIn(e: DeployEvidence, handover: Handover): Replica | null {
  const { subject, launch } = handover.successor;
  const progress = progressOf(e, handover);
  if (progress.at !== 'granted' || launch.step !== 'current') return handover.held ?? null;
  return replicaOf(subject, launch, progress.epoch, handover.echoed.includes(launch.id));
}

/** True if a move to a launch of the successor was recorded, so the successor may have written. */
export const mayBeGranted = ({ held, move }: Handover): boolean => held !== undefined || move?.to.activation !== null;

/** True if the row has moved since the intent, or is unreadable and so may name any activation (I10). */
export const mayHaveMoved = (progress: HandoverProgress, origin: LeasePosition | null): boolean =>
  origin !== null && !('row' in progress && progress.row !== null && samePosition(progress.row, origin));

/** True if a lease move across several stores has begun, or may have, and is not finished (I6). */
export const mayBeTorn = ({ e, progress: { at }, plan: { state } }: HandoverContext): boolean =>
  at === 'moving' ||
  (at === 'unreadable' && state?.lease === 'rows' && state.stores.length > 1 && agreedPosition(e.rows) === null);

/** True if an abort is enough: nothing has moved, and the incumbent is neither gone nor asked to stop (I6). */
export function mayAbort(h: HandoverContext): boolean {
  const { direction, origin, predecessors } = h.handover;
  const hasMoved = origin === null ? routeMayHaveSwitched(h) : mayHaveMoved(h.progress, origin);
  if (direction === 'back' || hasMoved) return false;
  const [first] = predecessors;
  return first === undefined || !(isGone(h.e, first.document.activation) || handoverEndsFirst(h.e, h.handover));
}

function routeMayHaveSwitched({ e, plan, handover }: HandoverContext): boolean {
  if (plan.route === null || e.route.kind === 'absent') return false;
  if (e.route.kind === 'unknown') return true;
  const before = new Set(handover.predecessors.map(({ document }) => document.activation));
  return e.route.value.members.some(({ activation }) => !before.has(activation));
}
