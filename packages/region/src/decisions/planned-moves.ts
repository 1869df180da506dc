import type { Claim } from '../model/claim.ts';
import { isSameRun } from '../model/field-schemas.ts';
import type { RegionMember } from '../model/member.ts';
import type { PlannedMove } from '../ports/region.ts';
import type { SeenMember } from '../ports/roster.ts';
import { choose, hasGroup, shareOfSet } from './choose.ts';
import { FULLNESS_STEP, fullness, isActive, usedShare } from './room.ts';
import { isHeld, leaderOf, setOf, siblingsOf, whyKept } from './sets.ts';

/** `rebalance = "auto"` moves services while two machines differ by more than this fraction of their memory. */
export const AUTO_REBALANCE_GAP = 0.25;

export type RequestedMove = RegionMember['moves'][number];

/** The move that was asked for and still applies. */
export const requestedMoveOf = (
  { service, stamp, home }: Claim,
  peers: readonly SeenMember[],
): RequestedMove | undefined =>
  peers
    .find(({ member }) => member.name === home?.member)
    ?.member.moves.find((request) => request.service === service && request.stamp === stamp);

/**
 * The request that takes the place of one whose service no longer leads its set. The leader changes when a service has
 * entered the region, which may be seconds after the request. `null` if the request needs no successor.
 */
export function requestForLeader(
  { service, stamp, to }: RequestedMove,
  claims: readonly Claim[],
): RequestedMove | null {
  const claim = claims.find((one) => one.service === service && one.stamp === stamp);
  if (claim === undefined) return null;
  const leader = leaderOf(claim, claims);
  const isDue = leader !== claim && isSameRun(leader.home, claim.home);
  return isDue ? { service: leader.service, stamp: leader.stamp, to } : null;
}

/** The claims once a service and the others of its set are bound for `next`. */
function withNextHome(claims: readonly Claim[], moved: Claim, next: string | null): readonly Claim[] {
  const set = setOf(moved, claims).map(({ service }) => service);
  return claims.map((claim) => (set.includes(claim.service) ? { ...claim, next } : claim));
}

/** Where the services of a member would go, one after the other. */
export function planDrain(
  from: string,
  peers: readonly SeenMember[],
  claims: readonly Claim[],
): readonly PlannedMove[] {
  let planned = claims;
  return claims
    .filter(({ home, wanted }) => home?.member === from && wanted !== 'removed')
    .map((claim) => {
      const leader = leaderOf(claim, planned);
      const gone = leader.home?.member === from ? undefined : leader.home?.member;
      const to = isHeld(claim, claims) ? null : (gone ?? leader.next ?? choose(leader, peers, planned)[0] ?? null);
      planned = withNextHome(planned, claim, to);
      return { service: claim.service, stamp: claim.stamp, from, to };
    });
}

/**
 * The moves that balance the members, most useful first. Services move only between members that differ by more than
 * `gap`.
 */
export function planRebalance(peers: readonly SeenMember[], claims: readonly Claim[], gap = 0): readonly PlannedMove[] {
  const moves: PlannedMove[] = [];
  let planned: readonly Claim[] = claims.map((claim) => ({
    ...claim,
    next: claim.next ?? requestedMoveOf(leaderOf(claim, claims), peers)?.to ?? null,
  }));
  // A service that was given a `next` is not moved again, so this loop terminates.
  for (let best = bestMove(peers, planned, gap); best !== undefined; best = bestMove(peers, planned, gap)) {
    const { claim, from, to } = best;
    moves.push(...setOf(claim, planned).map(({ service, stamp }) => ({ service, stamp, from, to })));
    planned = withNextHome(planned, claim, to);
  }
  return moves;
}

/** `claim` is a service that is alone, or leads its set. */
function bestMove(
  peers: readonly SeenMember[],
  claims: readonly Claim[],
  gap: number,
): { readonly claim: Claim; readonly from: string; readonly to: string } | undefined {
  const active = peers.filter((peer) => isActive(peer) && peer.beat?.offer.updating === false);
  const usageByMember = new Map(active.map((peer) => [peer.member.name, { peer, share: usedShare(peer, claims) }]));
  const options = claims.flatMap((claim) => {
    const from = usageByMember.get(claim.home?.member ?? '');
    if (from === undefined || claim.wanted !== 'running' || !claim.settled || claim.next !== null) return [];
    const isGathered = siblingsOf(claim, claims).every(({ home, settled }) => settled && isSameRun(home, claim.home));
    if (leaderOf(claim, claims) !== claim || !isGathered || whyKept(claim, claims) !== null) return [];
    const shareOn = (peer: SeenMember): number => shareOfSet(claim, peer, claims);
    return choose(claim, active, claims).flatMap((name) => {
      const to = usageByMember.get(name);
      if (to === undefined || from.share - to.share <= gap || hasGroup(claim, name, claims)) return [];
      if (fullness(to.peer, claims) - fullness(from.peer, claims) >= FULLNESS_STEP) return [];
      // The gain is how far the higher of the two members' used shares would fall.
      const gain = from.share - Math.max(from.share - shareOn(from.peer), to.share + shareOn(to.peer));
      // A move interrupts the service, so it must do more than swap the roles of two nearly equal machines.
      if (gain < shareOn(from.peer) / 2) return [];
      const move = { claim, from: from.peer.member.name, to: name };
      return [{ move, fullness: from.share, gain }];
    });
  });
  // Relieve the fullest member first. Among equally full members, take the move with the largest gain.
  return options.sort((a, b) => b.fullness - a.fullness || b.gain - a.gain)[0]?.move;
}
