import type { Claim } from '../../model/claim.ts';
import type { FollowPace } from '../../ports/copies.ts';
import { choose } from '../choose.ts';
import { IDLE, type ServiceDecision } from './action.ts';
import { copyOn, failuresOf, isUnable, type ServiceEvidence } from './evidence.ts';
import { isHere, ledBy, prepare, siblingsIn } from './together.ts';

/**
 * Another member is the home. This member keeps a copy if it is `next`, or if it is chosen for one of the service's
 * warm copies.
 */
export function decideFollowing(e: ServiceEvidence, claim: Claim): ServiceDecision {
  // Until the new home has settled, the old copy may still serve a failover. It is no longer urgent, so slow down.
  if (!claim.settled) {
    return e.following?.pace === 'close' ? { kind: 'follow', stamp: e.following.stamp, pace: 'warm' } : IDLE;
  }
  // Change nothing while the bucket is slow or away. Every member then looks silent, and this member would drop its
  // copy for no reason.
  if (!e.isBucketQuick) return IDLE;
  const pace = paceOf(e, claim);
  if (pace === null) return e.following === null ? IDLE : { kind: 'halt' };
  // The beat reports `unable` until the refused action has succeeded, so repeat it even if everything is in place.
  const isPrepared = e.memory.prepared === claim.release && failuresOf(e, 'prepare') === 0;
  if (!isPrepared) return prepare(e, claim);
  const isFollowed = e.following?.stamp === claim.stamp && e.following.pace === pace;
  return isFollowed && failuresOf(e, 'follow') === 0 ? IDLE : { kind: 'follow', stamp: claim.stamp, pace };
}

/**
 * How closely this member should follow the service's data, or `null` if it should keep no copy. Members that already
 * have a copy are preferred, so that a change in free room does not move gigabytes.
 */
export function paceOf(e: ServiceEvidence, claim: Claim): FollowPace | null {
  const me = e.me.member;
  if (claim.next === me) return 'close';
  // The copies of a set lie on the members that have its leader, or a copy of that.
  const leader = siblingsIn(e).find((sibling) => sibling.claim.service === ledBy(e, claim)?.service);
  if (leader !== undefined) return isHere(e, leader.claim) || paceOf(leader.e, leader.claim) !== null ? 'warm' : null;

  const stateOn = (name: string): string | undefined => copyOn(e, name, claim)?.state;
  const able = choose(claim, e.peers, e.claims).filter((name) => name === me || !isUnable(e, name, claim));
  const hasCopy = (name: string): boolean => (name === me ? e.following !== null : stateOn(name) !== undefined);
  const keepers = [...able.filter(hasCopy).sort(), ...able.filter((name) => !hasCopy(name))];
  return keepers.slice(0, claim.needs.warmCopies).includes(me) ? 'warm' : null;
}
