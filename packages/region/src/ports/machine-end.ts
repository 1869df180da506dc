import type { Evidence, Outcome } from '@idunn/kernel';
import type { RegionMember } from '../model/member.ts';

/** Proves the end of another machine. */
export interface MachineEnd {
  readonly how: 'program' | 'aws-ec2';
  /** Only `seen` is a proof. Every other outcome is `unknown` (R4). */
  prove(member: Pick<RegionMember, 'name' | 'identity'>): Promise<Evidence<'off'>>;
}

/** Adds machines to the region's group, and takes spare ones away. */
export interface Scale {
  grow(): Promise<Outcome<'asked'>>;
  shrink(machine: string): Promise<Outcome<'asked'>>;
}
