import type { Evidence, Refusal } from '@idunn/kernel';
import type { RestrictionState, SharedRestrictions } from '../model/restrictions.ts';

/** One restriction as this machine has it. */
export interface OwnEntry {
  readonly name: string;
  /** What messages call it, if not by its name. */
  readonly label?: string;
  readonly found: Evidence<RestrictionState>;
  /** Makes `text` hold here, durably. Returns `false` if the restriction has changed since it was found. */
  replace(text: string): Promise<boolean>;
}

/** The result of comparing this machine's restrictions with the bucket's. */
export interface RestrictionsRead {
  readonly shared: SharedRestrictions;
  /** Why the bucket's restriction of each of these names does not hold on this machine. */
  readonly behind: ReadonlyMap<string, Refusal>;
  /** Why this machine's changes are not in the bucket. */
  readonly unsent: Refusal | null;
}

/** `keep`: this machine takes its own service back, after a reboot or a move that failed. */
export type RestrictedStep = 'take' | 'keep' | 'deploy';

/** The revocations, freezes and policies that this machine's engine obeys. */
export interface OwnRestrictions {
  /** Those that concern the region. The region leaves alone what is not returned. */
  read(shared: SharedRestrictions): Promise<readonly OwnEntry[]>;
  /** Refuses a step if a restriction that could forbid it does not hold here. */
  whyNot(step: RestrictedStep, service: string, read: RestrictionsRead): Promise<Refusal | null>;
}
