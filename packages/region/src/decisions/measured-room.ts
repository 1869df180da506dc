// Judges by the members' measurements whether a region has room. Most services declare no memory limit.

import type { Measured } from '../model/beat.ts';
import type { Claim } from '../model/claim.ts';
import type { SeenMember } from '../ports/roster.ts';
import { headroomBytes, isActive, isAlive, placedOn } from './room.ts';

/** What each member should keep free. */
interface Reserve {
  readonly memoryShare: number;
  readonly diskBytes: number;
}

const TO_GROW: Reserve = { memoryShare: 0.1, diskBytes: 2 * 1024 ** 3 };
/** Larger than `TO_GROW`, so that a small change in use does not add and remove a machine again and again. */
const TO_SHRINK: Reserve = { memoryShare: 0.2, diskBytes: 4 * 1024 ** 3 };

interface MeasuredMachine extends Measured {
  readonly peer: SeenMember;
  readonly memoryBytes: number;
  readonly hasServices: boolean;
  /** The memory that would have to be found elsewhere if the member were lost. */
  readonly usedBytes: number;
}

/** The live members with their measurements. `null` if one reports none, as in a region of format 1. */
function gauge(peers: readonly SeenMember[], claims: readonly Claim[]): readonly MeasuredMachine[] | null {
  const living = peers.filter((peer) => isAlive(peer) && peer.member.wanted !== 'left');
  const measuredMachines = living.flatMap((peer) => {
    const { measured, memoryBytes = 0 } = peer.beat?.offer ?? {};
    if (measured === undefined) return [];
    const hasServices = placedOn(peer.member.name, claims).length > 0;
    const inUseBytes = Math.max(0, memoryBytes - measured.freeMemoryBytes);
    // If the services were not measured, all memory in use counts as theirs. That errs towards another machine.
    const servicesBytes = measured.servicesBytes ?? (hasServices ? inUseBytes : 0);
    // A service's measurement includes the files that it keeps cached, which the machine counts as free.
    return { ...measured, peer, memoryBytes, hasServices, usedBytes: Math.min(servicesBytes, inUseBytes) };
  });
  return measuredMachines.length < living.length ? null : measuredMachines;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

const hasDisk = ({ freeDiskBytes }: MeasuredMachine, { diskBytes }: Reserve): boolean =>
  freeDiskBytes === null || freeDiskBytes >= diskBytes;

/** The memory that a member has for the region's services, including what they use now. */
const roomBytes = ({ freeMemoryBytes, usedBytes, memoryBytes }: MeasuredMachine, { memoryShare }: Reserve): number =>
  Math.max(0, freeMemoryBytes + usedBytes - memoryShare * memoryBytes);

/** The memory that would be left if `takers` ran the services of `all`. A `least` above 1 allows for losing one. */
function surplusBytes(
  all: readonly MeasuredMachine[],
  takers: readonly MeasuredMachine[],
  least: number,
  reserve: Reserve,
): number {
  const rooms = takers.map((one) => roomBytes(one, reserve));
  return sum(rooms) - (least > 1 ? Math.max(0, ...rooms) : 0) - sum(all.map(({ usedBytes }) => usedBytes));
}

/** One member with a free disk can take services. To allow for losing a member, it takes two. */
const disksNeeded = (least: number): number => (least > 1 ? 2 : 1);

/** Whether the region lacks memory or disk for what its services use, and another machine would help. */
export function isMeasuredShort(peers: readonly SeenMember[], claims: readonly Claim[], least: number): boolean {
  const all = gauge(peers, claims) ?? [];
  if (!all.some(({ hasServices }) => hasServices)) return false;
  const active = all.filter(({ peer }) => isActive(peer));
  // If a machine is full with nothing on it, the next one would be too, and the region would grow without end.
  // One that is full of its own services says nothing about the next. Two suggest that every machine comes with them.
  const full = active.filter((one) => !one.hasServices && (!hasDisk(one, TO_GROW) || roomBytes(one, TO_GROW) === 0));
  if (full.length > 1 || full.some(({ peer }) => peer.beat?.offer.ownServices === 0)) return false;
  const disks = active.filter((one) => hasDisk(one, TO_GROW)).length;
  return disks < disksNeeded(least) || surplusBytes(all, active, least, TO_GROW) < 0;
}

/** Whether the region would have ample memory and disk without `leaving`. Without measurements, the check passes. */
export function hasMeasuredRoomWithout(
  leaving: string,
  peers: readonly SeenMember[],
  claims: readonly Claim[],
  least: number,
): boolean {
  const all = gauge(peers, claims);
  if (all === null) return true;
  // The services that fill this disk would fill the next one, and the region would replace machines without end.
  if (all.some((one) => one.peer.member.name === leaving && one.hasServices && !hasDisk(one, TO_SHRINK))) return false;
  const takers = all.filter((one) => one.peer.member.name !== leaving && isActive(one.peer) && hasDisk(one, TO_SHRINK));
  return takers.length >= disksNeeded(least) && surplusBytes(all, takers, least, TO_SHRINK) >= 0;
}

/** The headroom that the operator sees: by the services' limits or by their use, whichever is less. */
export function shownHeadroomBytes(
  peers: readonly SeenMember[],
  claims: readonly Claim[],
  least: number,
): number | null {
  const [byLimits, all] = [headroomBytes(peers, claims, least), gauge(peers, claims)];
  // The operator sees no estimate.
  if (byLimits === null || all === null || all.some(({ servicesBytes }) => servicesBytes === undefined))
    return byLimits;
  const active = all.filter(({ peer }) => isActive(peer));
  return Math.min(byLimits, Math.round(surplusBytes(all, active, least, TO_GROW)));
}
