import type { Evidence, Outcome } from '@idunn/kernel';
import type { RegionMember } from '../model/member.ts';

/** Proves that another machine's boot has ended, so that nothing of it can still write. */
export interface MachineEnd {
  readonly how: 'program' | 'aws-ec2';
  /** Only `seen` is a proof. Every other outcome is `unknown` (R4). */
  prove(member: Pick<RegionMember, 'name' | 'identity'>): Promise<Evidence<'off'>>;
}

/** Adds machines to the region's group, and removes those that are no longer needed. */
export interface Scale {
  grow(): Promise<Outcome<'asked'>>;
  shrink(machine: string): Promise<Outcome<'asked'>>;
}

export type GroupMember = Pick<RegionMember, 'identity' | 'address'>;

/** `because` is the rest of a sentence that begins with the member's name. */
export type GroupVerdict =
  { readonly kind: 'confirmed' } | { readonly kind: 'leaving' | 'standby' | 'foreign'; readonly because: string };

/** A provider's group, which launches the region's machines. Every call is safe to repeat. */
export interface MachineGroup {
  /** The group's minimum size, and one verdict for each member, in order. */
  survey(
    members: readonly GroupMember[],
  ): Promise<Outcome<{ readonly least: number; readonly verdicts: readonly GroupVerdict[] }>>;
  /** Adds one machine. Refused if the group already wants more than the `members` that take part. */
  grow(members: number): Promise<Outcome<'asked'>>;
  shrink(member: GroupMember): Promise<Outcome<'asked'>>;
}
