import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { IncidentCode } from '../../model/incident-code.ts';
import { describeLaunch } from '../../ports/handle.ts';
import type { LeasePosition } from '../../records/handover.ts';
import { bareReplica, type Replica } from '../../records/replica.ts';
import { DRAINING_LIMIT } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { whyForeign } from '../migration/cut.ts';
import { isOfLaterHome, leastEpoch } from '../region/home.ts';
import { can, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { judgeClaim } from './claim.ts';
import { readRows } from './rows.ts';
import { endIsProvable, endsFirst, isFencedByServer } from './strategy.ts';

/** The replicas that a deployment would displace: first a stranded lease holder, then the admitted replica. */
export const incumbentsOf = (e: Pick<DeployEvidence, 'target'>): readonly Replica[] =>
  [e.target.stranded, e.target.admitted].filter((replica) => replica !== null).map(bareReplica);

export type LeaseCheck =
  | { readonly kind: 'free'; readonly row: LeasePosition; readonly epoch: number; readonly takenOver: boolean }
  | { readonly kind: 'refused'; readonly why: Refusal }
  | LeaseBlocked;

/** The lease is blocked. Nothing is granted until the cause is resolved. */
export interface LeaseBlocked extends Blocker {
  readonly kind: 'held-up';
  readonly what: string;
}

/** The incident that a blocked target opens, and the command that unblocks it. */
export interface Blocker {
  readonly incident: IncidentCode;
  readonly remedy?: string;
}

/** Checks the owner claim and the lease rows before an intent, and picks the next epoch (I1, I5). */
export function checkLease(tx: TransactionRecord, e: DeployEvidence, plan: Plan, candidate: string): LeaseCheck {
  const claim = judgeClaim(tx, e, plan);
  if (claim.kind === 'refused') return refusedOrHeld(tx, claim.why, 'foreign-claim');
  if (claim.kind === 'unknown') return { kind: 'held-up', what: claim.because, incident: 'claim-unreadable' };

  if (e.rows.kind !== 'seen') {
    const what = e.rows.kind === 'unknown' ? `the lease rows cannot be read: ${e.rows.because}` : 'the lease rows';
    return { kind: 'held-up', what, incident: 'lease-row-unreadable' };
  }
  const rows = readRows(e.rows.value, null);
  if (rows.kind !== 'uniform') {
    const why = refusal('lease-row-unexpected', 'The stores name different holders.');
    return refusedOrHeld(tx, why, 'lease-row-unexpected');
  }

  const row = rows.position;
  if (row.activation === candidate) {
    return {
      kind: 'refused',
      why: refusal('wrote-before-lease', `The row names ${candidate}, which never got a grant.`),
    };
  }
  const unknownHolder = unrecordedHolder(e, row, claim.takenOver);
  if (unknownHolder !== null && isOfLaterHome(e.home, row.epoch)) {
    const what = 'the lease row: another machine of the region has taken over the database';
    const remedy = 'nothing; this machine gives the service up once it reaches the bucket or another machine';
    return { kind: 'held-up', what, incident: 'lease-row-unexpected', remedy };
  }
  if (unknownHolder !== null && row.activation !== null) {
    const remedy = takeoverRemedy(tx.target, row.activation);
    return { kind: 'held-up', what: unknownHolder, incident: 'lease-row-unexpected', remedy };
  }
  const foreign = whyForeign(tx, e, plan);
  if (foreign !== null) return refusedOrHeld(tx, foreign, 'operator-required');

  // If this engine wrote the claim for the current intent, the claim already holds the next epoch. Reading it again
  // must not raise the epoch.
  const claimed =
    e.answers[`write-claim ${claim.highestEpoch}`]?.outcome.ok === true ? claim.highestEpoch - 1 : claim.highestEpoch;
  const epoch = Math.max(row.epoch, claimed, e.target.highestEpoch, leastEpoch(e.home)) + 1;
  return { kind: 'free', row, epoch, takenOver: claim.takenOver };
}

/** Idunn refuses a deployment. A restart has no caller to refuse, so it waits until the cause ends (I9). */
const refusedOrHeld = (tx: TransactionRecord, why: Refusal, incident: IncidentCode): LeaseCheck =>
  tx.request.kind === 'continuity'
    ? { kind: 'held-up', what: why.reason, incident, ...(why.code === 'migration-missing' && { remedy: why.remedy }) }
    : { kind: 'refused', why };

/** The refusal for a lease row that names a holder unknown to the records. `null` otherwise. */
export function heldBySomebody(
  tx: TransactionRecord,
  e: DeployEvidence,
  plan: Plan,
  candidate: string,
): Refusal | null {
  if (plan.state === null || e.rows.kind !== 'seen') return null;
  const lease = checkLease(tx, e, plan, candidate);
  if (lease.kind !== 'held-up' || lease.incident !== 'lease-row-unexpected') return null;
  const why = refusal('lease-row-unexpected', `No version got the lease: ${lease.what}.`);
  return lease.remedy === undefined ? why : { ...why, remedy: lease.remedy };
}

/** The remedy for a lease holder that is not in the records. */
export const takeoverRemedy = (target: string, activation: string): string =>
  `if it may end, idunn takeover ${target} --confirm ${activation} ends it; idunn inspect ${target} shows the lease`;

/**
 * Describes the lease holder if Idunn does not run it and cannot prove it gone. Idunn then waits, and never overwrites
 * the row (I1, I10). Returns `null` if no such holder blocks the lease.
 */
export function unrecordedHolder(
  e: Pick<DeployEvidence, 'target' | 'holder'>,
  row: LeasePosition,
  takenOver: boolean,
): string | null {
  if (row.activation === null || takenOver) return null;
  if (incumbentsOf(e).some(({ document }) => document.activation === row.activation)) return null;
  if (e.holder.issued && e.holder.found.kind === 'absent') return null;
  const who = e.holder.issued
    ? 'an earlier launch that is not seen gone'
    : 'an activation that this fleet did not issue';
  return `the lease row, which names ${row.activation}, ${who}`;
}

/**
 * Why the transaction cannot take the target now; `null` if it can. A successor that needs its predecessors gone also
 * waits for replicas that still drain (I1).
 */
export function untakeable(tx: TransactionRecord, e: DeployEvidence, plan: Plan): string | null {
  const { draining, takenBy } = e.target;
  const limit = tx.stopsFirst || endsFirst(e, plan, incumbentsOf(e)) ? 1 : DRAINING_LIMIT;
  if (draining.length >= limit) return `${draining.length} earlier processes that are still leaving`;
  return takenBy !== null && takenBy !== tx.id ? `${takenBy}, which owns the service` : null;
}

/**
 * Describes an unrecorded launch that may be running, such as after old records were restored. Returns `null` only if
 * the check saw that there is none (I10).
 */
export function runsBeside({ others }: Pick<DeployEvidence, 'others'>): string | null {
  if (others.kind !== 'seen') {
    const because = others.kind === 'unknown' ? others.because : 'nobody answers';
    return `what else runs of it, which cannot be seen: ${because}`;
  }
  const [first] = others.value;
  if (first === undefined) return null;
  return `${describeLaunch(first)}, and is not in the records`;
}

/** The incident and the remedy for an unrecorded launch. */
export function unrecordedBlocker({ others, target }: Pick<DeployEvidence, 'others' | 'target'>): Required<Blocker> {
  const first = others.kind === 'seen' ? others.value[0] : undefined;
  const remedy = first === undefined ? 'idunn doctor' : takeoverRemedy(target.target, first.activation);
  return { incident: 'unrecorded-process', remedy };
}

/** The refusal for a launch that an unrecorded process blocked. `null` if no such process was seen. */
export function unrecordedRefusal(e: DeployEvidence): Refusal | null {
  const what = e.others.kind === 'seen' ? runsBeside(e) : null;
  return what === null
    ? null
    : { ...refusal('unrecorded-process', `Nothing was launched beside ${what}.`), remedy: unrecordedBlocker(e).remedy };
}

/** Idunn refuses to stop a replica whose exit it could never prove, because then nothing could serve (I7). */
export function unprovableEnd(
  e: DeployEvidence,
  replicas: readonly Pick<Replica, 'plan' | 'handle'>[],
): Refusal | null {
  // In a cluster the exit is provable, because a node confirms the end of each of its pods.
  if (can(e).runsPods) return null;
  const unprovable = replicas.find(
    (replica) => !endIsProvable(e, replica) && !isFencedByServer(planOf(e, replica.plan)),
  );
  if (unprovable === undefined) return null;
  const { activation } = unprovable.handle;
  return refusal('fence-not-proven', `${activation} has no control group, and nothing says that it never forks.`);
}
