// Decides when a region asks its scaling group for another machine, and when it gives a spare machine back.

import type { Claim } from '../model/claim.ts';
import type { SeenMember } from '../ports/roster.ts';
import { hasMeasuredRoomWithout, isMeasuredShort } from './measured-room.ts';
import { planDrain } from './planned-moves.ts';
import { freeBytes, headroomBytes, isActive, isAlive, placedOn } from './room.ts';
import { needsOfSet, whyInRollout } from './sets.ts';

/**
 * A spare machine gets `drain` first, and `shrink` once it is empty. `keep` cancels the drain if it is needed again.
 * `isMeasured` says that only measurements ask for the new machine, and those may pass.
 */
export type ScaleStep =
  | { readonly step: 'grow'; readonly isMeasured?: true }
  | { readonly step: 'drain' | 'keep' | 'shrink'; readonly machine: string };

export const takesPart = (peer: SeenMember): boolean => isAlive(peer) && peer.member.wanted !== 'left' && !peer.doubt;

/**
 * The members to drain because the scaling group is about to terminate them, has them on standby, or does not know
 * them. A drain is obeyed even by daemons that do not query the group. Only a member that the group confirms drains
 * others, so a member that names the wrong group cannot empty the region.
 */
export function outsidersToDrain(self: string, peers: readonly SeenMember[]): readonly SeenMember[] {
  if (!peers.some((peer) => peer.member.name === self && takesPart(peer))) return [];
  return peers.filter(
    (peer) => isAlive(peer) && peer.member.wanted === 'active' && peer.doubt && peer.doubt.kind !== 'unchecked',
  );
}

/**
 * What `self` should request from the scaling group. Only one member asks: the first by name of the active members, or
 * else of the live ones. `standbys` are the members that have been on standby.
 */
export function scaleStep(
  self: string,
  least: number,
  peers: readonly SeenMember[],
  claims: readonly Claim[],
  standbys: readonly string[] = [],
): ScaleStep | null {
  const active = peers.filter(isActive);
  const living = peers.filter(takesPart);
  const [requester] = (active.length > 0 ? active : living).map(({ member }) => member.name).sort();
  if (requester !== self) return null;

  const lacksRoom = claims.some(
    (claim) =>
      claim.wanted === 'running' &&
      claim.next === null &&
      !active.some((peer) => peer.member.name === claim.home?.member) &&
      !active.some((peer) => freeBytes(peer, claims) >= needsOfSet(claim, claims).memoryBytes),
  );
  const isShort = living.length < least || lacksRoom || (headroomBytes(peers, claims, least) ?? -1) < 0;

  // Only a machine that scaling has drained is given back. An operator's drain is for maintenance, so that machine
  // stays.
  const leaving = living.find(({ member }) => member.isSpare === true);
  if (leaving !== undefined) {
    const machine = leaving.member.name;
    const wasStandby = standbys.includes(machine);
    if (wasStandby || isShort || !canGo(leaving, least, peers, claims)) return { step: 'keep', machine };
    return claims.some((claim) => stillNeeds(claim, machine, peers)) ? null : { step: 'shrink', machine };
  }
  if (isShort) return { step: 'grow' };
  if (isMeasuredShort(peers, claims, least)) return { step: 'grow', isMeasured: true };

  const isMoving = claims.some(({ wanted, next, settled }) => wanted === 'running' && (next !== null || !settled));
  if (isMoving || active.length < living.length) return null;
  const load = ({ member }: SeenMember): number => placedOn(member.name, claims).length;
  // An operator brought the former standbys back on purpose, so they are drained only if no other member is active.
  const others = active.filter(({ member }) => !standbys.includes(member.name));
  const spare = (others.length > 0 ? others : active)
    .toSorted((a, b) => load(a) - load(b) || (a.member.name < b.member.name ? 1 : -1))
    .find((peer) => canGo(peer, least, peers, claims));
  return spare === undefined ? null : { step: 'drain', machine: spare.member.name };
}

/**
 * Whether a machine can go: it holds no service, data or rollout that exists only there, and the others suffice and
 * have room for each of its services.
 */
function canGo(spare: SeenMember, least: number, peers: readonly SeenMember[], claims: readonly Claim[]): boolean {
  const { member, beat } = spare;
  if (beat?.offer.ownServices !== 0 || beat.kept.length > 0) return false;
  if (claims.some((one) => one.home?.member === member.name && whyInRollout(one, claims) !== null)) return false;
  const others = peers.filter((peer) => peer.member.name !== member.name && isActive(peer));
  if (others.length < least || (headroomBytes(others, claims, least) ?? -1) < 0) return false;
  if (!hasMeasuredRoomWithout(member.name, peers, claims, least)) return false;
  return planDrain(member.name, others, claims).every(({ to }) => to !== null);
}

/** A service needs its former home until it has settled elsewhere, with a complete copy. */
function stillNeeds(claim: Claim, name: string, peers: readonly SeenMember[]): boolean {
  if (claim.wanted === 'removed') return false;
  if (claim.home?.member === name || claim.next === name) return true;
  if (claim.source?.from !== name) return false;
  const hosted = peers
    .find(({ member }) => member.name === claim.home?.member)
    ?.beat?.services.find(({ service, stamp }) => service === claim.service && stamp === claim.stamp);
  return !claim.settled || hosted === undefined || hosted.sending?.whole === false;
}
