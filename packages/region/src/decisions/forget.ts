import type { Claim } from '../model/claim.ts';
import { KEYS } from '../model/keys.ts';
import type { RegionMember } from '../model/member.ts';
import type { SeenMember } from '../ports/roster.ts';
import { endOf, type KnownEnd } from './silence.ts';

/**
 * How long an ended member's records are kept. They must outlast any write that the member had sent, because a claim
 * that lands late still needs the end proof.
 */
export const RECORDS_KEPT_MS = 3_600_000;

export type ForgetStep =
  | { readonly step: 'leave'; readonly member: RegionMember }
  /** Delete the keys in this order. The last key then survives an interruption, and shows that work is left. */
  | { readonly step: 'delete'; readonly keys: readonly string[] };

/** The next step to forget a machine that cannot come back. A machine that is only off stays a member. */
export function forgetStep(
  peers: readonly SeenMember[],
  claims: readonly Claim[],
  ends: readonly KnownEnd[],
): ForgetStep | null {
  const isNamedByClaim = (name: string): boolean =>
    claims.some(({ home, next }) => home?.member === name || next === name);
  for (const { member, doubt } of peers) {
    const { name, identity } = member;
    const end = endOf(ends, name, member.run);
    if (!end?.record.ended || isNamedByClaim(name)) continue;
    const isTerminated = end.record.ended.how === 'aws-ec2';
    if (member.wanted !== 'left' && (isTerminated || doubt?.kind === 'foreign')) return { step: 'leave', member };
    // A deletion is unconditional, so it could hit a new member with the same name. Delete only members that are named
    // after their instance id, which AWS never reuses.
    const isNamedById = identity.split(' ').some((id) => id.startsWith('aws-ec2:') && id.endsWith(`:${name}`));
    if (isTerminated && isNamedById && end.ageMs >= RECORDS_KEPT_MS) {
      return { step: 'delete', keys: [KEYS.beat(name), KEYS.member(name)] };
    }
  }

  // No member is due to be forgotten. Delete the old end records of members whose own record is already gone.
  const keys = ends
    .filter(({ record, ageMs }) => ageMs >= RECORDS_KEPT_MS && !isNamedByClaim(record.member))
    .filter(({ record }) => peers.every(({ member }) => member.name !== record.member))
    .map(({ record }) => KEYS.ended(record));
  return keys.length === 0 ? null : { step: 'delete', keys };
}
