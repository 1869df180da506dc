import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { REGION_FORMAT, REGION_FORMATS, type RegionMember, type RegionRecord } from '../model/member.ts';
import type { SeenMember } from '../ports/roster.ts';
import { isAlive } from './room.ts';

/** What a machine reports about itself when it joins, and at each start. */
export type Applicant = Pick<RegionMember, 'name' | 'key' | 'identity' | 'address'>;

/**
 * An identity is a space-separated list of ids. One shared id is enough, so that hardware parts can be replaced. If
 * both name a cloud instance, that alone decides, because a network card can move to another instance.
 */
export function isSameMachine(a: string, b: string): boolean {
  const [instance, other] = [a, b].map((identity) => identity.split(' ').find((id) => id.startsWith('aws-ec2:')));
  if (instance !== undefined && other !== undefined) return instance === other;
  return a.split(' ').some((id) => b.split(' ').includes(id));
}

export const formatRefusal = ({ name, format }: RegionRecord): Refusal | null =>
  REGION_FORMATS.includes(format)
    ? null
    : refusal('region-format', `The region ${name} has format ${format}; this version reads up to ${REGION_FORMAT}.`);

/**
 * Raises the region's format to this version's. Refused unless every member that may be running currently reports that
 * it reads the new format.
 */
export function withRaisedFloor(stored: RegionRecord | null, peers: readonly SeenMember[]): Outcome<RegionRecord> {
  if (stored === null) return refused(refusal('region-absent', 'The bucket holds no region.'));
  if (stored.format >= REGION_FORMAT) return ok(stored);
  const obstacles = peers.flatMap((peer) => {
    const { member, beat } = peer;
    if (member.wanted === 'left' || peer.ended === true) return [];
    if (beat === null || !isAlive(peer)) return `${member.name} is silent, so its version is unknown`;
    if (beat.offer.updating) return `${member.name} is changing its version`;
    return beat.formats.includes(REGION_FORMAT) ? [] : `${member.name} runs an older version`;
  });
  if (obstacles.length > 0) return refused(refusal('versions-differ', `${obstacles.join('; ')}.`));
  return ok({ ...stored, format: REGION_FORMAT });
}

/** The member record after a join. Joining again changes nothing, and the name of a member that left is free. */
export function joined(stored: RegionMember | null, self: Applicant, run: string): Outcome<RegionMember> {
  if (stored === null || stored.wanted === 'left') {
    const { name, key, identity, address } = self;
    const fresh = { name, key, identity, address, run, wanted: 'active', moves: [] } as const;
    return ok({ schema: 'idunn.member/v1', write: '', ...fresh });
  }
  if (stored.key !== self.key || !isSameMachine(stored.identity, self.identity)) {
    return refused(refusal('member-exists', `Another machine is the member ${self.name} already.`));
  }
  return ok(stored.address === self.address ? stored : { ...stored, address: self.address });
}

/** Adds this boot to the machine's member record. */
export function enrolled(stored: RegionMember | null, self: Applicant, run: string): Outcome<RegionMember> {
  if (stored === null) return refused(noSuchMember(self.name));
  // A run is one boot of one machine, so its identity needs no second check.
  if (stored.run !== run && !isSameMachine(stored.identity, self.identity)) {
    return refused(refusal('copied-machine', `This is not the machine that joined the region as ${self.name}.`));
  }
  const { identity, address } = self;
  const isUnchanged = stored.run === run && stored.identity === identity && stored.address === address;
  return ok(isUnchanged ? stored : { ...stored, run, identity, address });
}

export const noSuchMember = (name: string): Refusal => refusal('member-unknown', `The region has no member ${name}.`);

export const hasLeft = (name: string): Refusal => refusal('member-unknown', `${name} has left the region.`);

/** A new `wanted` cancels a scale-in, so that a machine that an operator drains is not returned to the group. */
export function withWanted(member: RegionMember, wanted: RegionMember['wanted']): RegionMember {
  const changed = { ...member, wanted };
  delete changed.isSpare;
  return changed;
}
