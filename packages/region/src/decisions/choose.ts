// Decides which members of a region may take a service, and ranks them.

import { digestBytes } from '@idunn/kernel';
import type { Claim } from '../model/claim.ts';
import { sharesFormat } from '../model/member.ts';
import type { SeenMember } from '../ports/roster.ts';
import { FULLNESS_STEP, freeBytes, fullness, isAlive, placedOn, shareOf, usedShare } from './room.ts';
import { needsOfSet, setOf } from './sets.ts';

export { FRESH_BEAT_MS } from './room.ts';

/** The claims outside a service's set. A member is always judged for the whole set. */
function othersThan(claim: Claim, claims: readonly Claim[]): readonly Claim[] {
  const set = setOf(claim, claims).map(({ service }) => service);
  return claims.filter(({ service }) => !set.includes(service));
}

/** The fraction of a member's memory that a service's set counts for. */
export const shareOfSet = (claim: Claim, peer: SeenMember, claims: readonly Claim[]): number =>
  setOf(claim, claims).reduce((sum, one) => sum + shareOf(one, peer), 0);

/** Why a member may not take a service, as the rest of a sentence that begins with its name; `null` when it may. */
export function whyIneligible(claim: Claim, peer: SeenMember, claims: readonly Claim[]): string | null {
  const { member, beat } = peer;
  const needs = needsOfSet(claim, claims);
  if (member.name === claim.home?.member) return 'already runs it';
  if (member.wanted !== 'active') return member.wanted === 'left' ? 'has left' : 'is drained';
  if (beat === null || !isAlive(peer)) return peer.ended === true ? 'has ended' : 'is silent';
  if (peer.doubt) return peer.doubt.because;
  if (beat.offer.updating) return 'is being updated';
  if (!sharesFormat(beat.formats)) return 'runs a version of Idunn with another format';
  if (claim.avoid.includes(member.name))
    return `failed to start it (idunn move ${claim.service} ${member.name} tries again)`;
  const lacked = [...needs.interpreters, ...needs.users].filter((need) => beat.offer.lacks.includes(need));
  if (lacked.length > 0) return `lacks ${lacked.join(', ')}`;
  return freeBytes(peer, othersThan(claim, claims)) < needs.memoryBytes ? 'has too little free memory' : null;
}

/** Whether another service of the same group is on a member, or on its way there. */
export const hasGroup = (claim: Claim, name: string, claims: readonly Claim[]): boolean =>
  claim.needs.group !== null &&
  placedOn(name, othersThan(claim, claims)).some(({ needs }) => needs.group === claim.needs.group);

/** How full a member would be once the service has come to it. */
const fullnessWith = (claim: Claim, peer: SeenMember, claims: readonly Claim[]): number =>
  fullness(peer, [
    ...othersThan(claim, claims),
    ...setOf(claim, claims).map((one) => ({ ...one, next: peer.member.name, wanted: 'running' as const })),
  ]);

/** The members that may take a service, best first. Its current home is never included. */
export function choose(claim: Claim, peers: readonly SeenMember[], claims: readonly Claim[]): readonly string[] {
  const others = othersThan(claim, claims);
  return (
    peers
      .filter((peer) => whyIneligible(claim, peer, claims) === null)
      .map((peer) => ({
        name: peer.member.name,
        group: Number(hasGroup(claim, peer.member.name, claims)),
        full: Math.floor(fullnessWith(claim, peer, claims) / FULLNESS_STEP),
        used: usedShare(peer, others) + shareOfSet(claim, peer, claims),
        lot: digestBytes(`${claim.service}\n${peer.member.name}`),
      }))
      // Prefer a member without a service of the same group, then the emptier one. A hash breaks ties.
      .sort((a, b) => a.group - b.group || a.full - b.full || a.used - b.used || (a.lot < b.lot ? 1 : -1))
      .map(({ name }) => name)
  );
}

/** Where a new service should run instead of on the member that deployed it. `null` if none is clearly better. */
export function betterFirstHome(claim: Claim, peers: readonly SeenMember[], claims: readonly Claim[]): string | null {
  // Consider only members that report measurements. Any other member would look empty, and its version of Idunn may be
  // too old to accept forwarded commands.
  const measuring = peers.filter(({ beat }) => beat?.offer.measured !== undefined);
  const [here, best] = [claim.home?.member, choose(claim, measuring, claims)[0]].map((name) =>
    measuring.find(({ member }) => member.name === name),
  );
  if (here === undefined || best === undefined) return null;
  const spread = Number(hasGroup(claim, here.member.name, claims)) - Number(hasGroup(claim, best.member.name, claims));
  const gain = fullnessWith(claim, here, claims) - fullnessWith(claim, best, claims);
  return spread > 0 || (spread === 0 && gain >= FULLNESS_STEP) ? best.member.name : null;
}

/** Why no member may take a service, or why `to` may not. Returns `null` if one may. */
export function whyNowhere(
  claim: Claim,
  to: string | null,
  peers: readonly SeenMember[],
  claims: readonly Claim[],
): string | null {
  const candidates = peers.filter(({ member }) =>
    to === null ? member.wanted !== 'left' && member.name !== claim.home?.member : member.name === to,
  );
  // An operator who names a machine may retry one that failed before.
  const judged = to === null ? claim : { ...claim, avoid: [] };
  const reasons = candidates.map((peer) => ({ name: peer.member.name, why: whyIneligible(judged, peer, claims) }));
  if (reasons.some(({ why }) => why === null)) return null;
  return reasons.map(({ name, why }) => `${name} ${why}`).join('; ') || 'the region has no other member';
}
