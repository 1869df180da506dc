import type { Claim } from '../model/claim.ts';
import type { SeenMember } from '../ports/roster.ts';

/** A member whose last beat is older than this takes no service. */
export const FRESH_BEAT_MS = 15_000;

/** The weight of a service without a memory limit when machines are compared, so that such services spread too. */
const UNLIMITED_WEIGHT_BYTES = 128 * 1024 * 1024;

export const isAlive = ({ member, beat, silentMs, ended }: SeenMember): boolean =>
  beat?.run === member.run && silentMs < FRESH_BEAT_MS && ended !== true;

export const isActive = (peer: SeenMember): boolean => peer.member.wanted === 'active' && isAlive(peer);

/** The services that run on a member and stay, and those that are on their way to it. */
export const placedOn = (name: string, claims: readonly Claim[]): readonly Claim[] =>
  claims.filter(
    ({ wanted, next, home }) => wanted !== 'removed' && wanted !== 'down' && (next ?? home?.member) === name,
  );

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

const loadBytes = (name: string, claims: readonly Claim[]): number =>
  sum(placedOn(name, claims).map(({ needs }) => needs.memoryBytes));

/** The memory that no service reserves. Below zero, the member is overbooked. */
export const freeBytes = ({ member, beat }: SeenMember, claims: readonly Claim[]): number =>
  (beat === null ? 0 : beat.offer.memoryBytes - beat.offer.reservedBytes) - loadBytes(member.name, claims);

/** The fraction of a member's memory that one service counts for. */
export const shareOf = ({ needs }: Claim, { beat }: SeenMember): number =>
  (needs.memoryBytes || UNLIMITED_WEIGHT_BYTES) / (beat?.offer.memoryBytes || 1);

/** How full a member is; 1 is full. */
export const usedShare = (peer: SeenMember, claims: readonly Claim[]): number =>
  (peer.beat?.offer.reservedBytes ?? 0) / (peer.beat?.offer.memoryBytes || 1) +
  sum(placedOn(peer.member.name, claims).map((claim) => shareOf(claim, peer)));

/**
 * The memory that would be free after the worst loss of one active member, once every service of the region has a
 * place on the others. It is a sum, so it does not promise that each service fits. `null`: no member is active.
 */
export function headroomBytes(peers: readonly SeenMember[], claims: readonly Claim[]): number | null {
  const offers = peers
    .filter(isActive)
    .map(({ beat }) => Math.max(0, (beat?.offer.memoryBytes ?? 0) - (beat?.offer.reservedBytes ?? 0)));
  if (offers.length === 0) return null;
  const wanted = claims.filter((claim) => claim.wanted === 'running' || claim.wanted === 'held');
  return sum(offers) - Math.max(...offers) - sum(wanted.map(({ needs }) => needs.memoryBytes));
}
