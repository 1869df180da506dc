import type { Beat, BeatReport } from '../model/beat.ts';
import type { Claim } from '../model/claim.ts';
import type { Run } from '../model/field-schemas.ts';
import type { RegionMember } from '../model/member.ts';

/** A member as this machine last read it. */
export interface SeenMember {
  readonly member: RegionMember;
  readonly beat: Beat | null;
  /** The time since the member's beat last changed, on this machine's monotonic clock. */
  readonly silentMs: number;
  /** The member's current boot has an end proof. */
  readonly ended?: boolean;
  /** The region's Auto Scaling group does not confirm the member, so it gets no service. */
  readonly doubt?:
    | { readonly kind: 'unchecked' | 'leaving' | 'standby' | 'foreign'; readonly because: string }
    | undefined;
}

export interface EndProof {
  readonly run: Run;
  /** When the end was seen, only for display. */
  readonly seenMs: number;
  /** The time since this machine first read the proof, by its monotonic clock. */
  readonly knownForMs: number;
}

/** What the claims' engine needs from the members' engine. Reads come from a local copy. */
export interface Roster {
  /** Every member, this one too. */
  peers(): readonly SeenMember[];
  /** The format that every member reads. This floor is 1 until the bucket has answered. */
  floor(): number;
  proofOf(run: Run): EndProof | null;
  /** How long a member's beat has not changed, counting only while this machine could read it and send its own. */
  missedForMs(member: string): number;
  /**
   * `present`: this boot is the member's current one. `displaced`: it has an end proof, or another process beats in its
   * name; it must stop its services, and takes nothing until a reboot. `unknown`: the bucket has not answered since the
   * start.
   */
  standing(): 'present' | 'displaced' | 'unknown';
  /** Whether the last request to the bucket, a few seconds ago at most, was answered within a second. */
  isBucketQuick(): boolean;
  /** Adds the report to the next beat. `urgent` sends that beat as soon as the bucket allows. */
  report(report: BeatReport, urgent: boolean): void;
  /**
   * Passes the claims that this machine knows, so that the roster can request their homes' end proofs and check their
   * needs.
   */
  know(claims: readonly Claim[]): void;
  /** Calls `listener` after each round of reading, about once a second. */
  subscribe(listener: () => void): void;
}
