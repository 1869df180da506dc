// Decides which member a service moves to next, and whether its home may release it yet.

import type { Claim } from '../../model/claim.ts';
import { isSameRun } from '../../model/field-schemas.ts';
import { choose, FRESH_BEAT_MS } from '../choose.ts';
import { isHeld } from '../sets.ts';
import { avoiding, mayReturn } from './arriving.ts';
import { copyOn, isUnable, peerOf, type ServiceEvidence } from './evidence.ts';
import {
  destinationOf,
  followsTo,
  isAtRest,
  isHere,
  isStuck,
  isUnstarted,
  ledBy,
  type Sibling,
  siblingsIn,
} from './together.ts';

/** How many services leave one machine at a time. */
export const DEPARTURES_AT_ONCE = 2;

const COPY_LAG_MS = 5_000;
/** Copying many files once, and writing their list, may take as long as this many scans of the files. */
export const SCANS_PER_COPY = 4;

/** The change to `next` that a drain or a move needs. Returns `null` if `next` is already right. */
export function nameNext(e: ServiceEvidence, claim: Claim): Partial<Claim> | null {
  const { next } = claim;
  const leader = ledBy(e, claim);
  if (leader !== null) {
    const to = claim.wanted === 'held' ? null : destinationOf(e, leader);
    return to === next ? null : { next: to };
  }
  const stuck = siblingsIn(e).find(isStuck);
  const candidates = candidatesFor(e, claim, stuck);
  const able = candidates.filter((name) => !isUnable(e, name, claim));
  if (next !== null && candidates.includes(next)) {
    // If no other candidate can prepare the service, `next` stays, so that it keeps trying and its failure is shown.
    if (able.includes(next) || able[0] === undefined) return null;
    return { next: able[0], avoid: avoiding(claim, next) };
  }
  const leaving = e.claims.filter((other) => other.next !== null && isSameRun(other.home, e.me)).length;
  const best = next === null && leaving >= DEPARTURES_AT_ONCE ? null : (able[0] ?? candidates[0] ?? null);
  if (best === next) return null;
  // A set that flees from this member must not come back to it, or it could move for ever.
  return { next: best, ...(stuck && best !== null && { avoid: avoiding(claim, e.me.member) }) };
}

/** `stuck` is a service of the set that cannot run here. The leader then goes to where that one is, or came from. */
function candidatesFor(e: ServiceEvidence, claim: Claim, stuck: Sibling | undefined): readonly string[] {
  const me = peerOf(e, e.me.member);
  if (me === undefined || me.beat?.offer.updating === true || isHeld(claim, e.claims)) return [];
  const move = me.member.moves.find(({ service, stamp }) => service === claim.service && stamp === claim.stamp);
  if (move === undefined && stuck !== undefined) {
    const { home, source } = stuck.claim;
    const back = [home?.member ?? [], source?.from ?? []].flat().filter((name) => mayReturn(e, claim, name));
    return [...back, ...choose(claim, e.peers, e.claims)];
  }
  if (move === undefined && me.member.wanted === 'active') return [];
  const to = move?.to ?? null;
  if (to === null) return choose(claim, e.peers, e.claims);
  // An operator who names a machine may retry one that failed before.
  return choose({ ...claim, avoid: [] }, e.peers, e.claims).filter((name) => name === to);
}

/** Whether a service that is settled here should stop now, and go to `next`. */
export function mayLeave(e: ServiceEvidence, claim: Claim): boolean {
  const leader = ledBy(e, claim);
  if (leader !== null) {
    // While the leader is on its way, its clients are waiting already, so nothing is gained by a fresher copy.
    const isUrgent = leader.home === null || !leader.settled;
    const isDue = claim.next !== null && claim.next === followsTo(e, claim, leader);
    return isDue && (isUrgent ? mayRelease(e) : isReadyToGo(e, claim));
  }
  // If one service is stuck, those that wait for it never come to rest here.
  const isFleeing = siblingsIn(e).some(isStuck);
  const canFollow = (sibling: Sibling): boolean =>
    isStuck(sibling) ||
    (isFleeing && isUnstarted(sibling)) ||
    (isAtRest(sibling) && sibling.claim.next === claim.next && isReadyToGo(sibling.e, sibling.claim));
  return isReadyToGo(e, claim) && siblingsIn(e).every((sibling) => !isHere(e, sibling.claim) || canFollow(sibling));
}

const isReadyToGo = (e: ServiceEvidence, claim: Claim): boolean =>
  isNextReady(e, claim) && isFlushShort(e) && mayRelease(e);

export function isNextReady(e: ServiceEvidence, claim: Claim): boolean {
  const copy = copyOn(e, claim.next, claim);
  const isFresh = (peerOf(e, claim.next)?.silentMs ?? Number.POSITIVE_INFINITY) < FRESH_BEAT_MS;
  return isFresh && copy?.state === 'ready' && copy.stamp === claim.stamp && copy.release === claim.release;
}

/**
 * Whether the home may release the claim now. The bucket and the copy must be healthy: a release while the bucket is
 * unreachable would stop the service until the bucket is back.
 */
export function mayRelease(e: ServiceEvidence): boolean {
  const { sending } = e;
  if (e.claim.kind !== 'seen' || e.standing !== 'present' || !e.isBucketQuick) return false;
  if (peerOf(e, e.me.member)?.beat?.offer.updating === true) return false;
  return !e.resting.includes('finish') && sending !== null && sending.whole && sending.problem === null;
}

/** Clients wait during the flush, so a serving service leaves only when its copy is nearly up to date. */
export const isFlushShort = ({ sending, wallMs }: ServiceEvidence): boolean =>
  wallMs - (sending?.untilMs ?? wallMs) < COPY_LAG_MS + SCANS_PER_COPY * (sending?.scanMs ?? 0);
