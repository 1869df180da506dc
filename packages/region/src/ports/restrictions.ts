import type { Evidence, Refusal } from '@idunn/kernel';
import type { RestrictionState, SharedRestrictions } from '../model/restrictions.ts';

/** One restriction as this machine has it. */
export interface OwnEntry {
  readonly name: string;
  /** The restriction's label in messages. The default is `name`. */
  readonly label?: string;
  readonly found: Evidence<RestrictionState>;
  /** Durably replaces the restriction with `text`. Returns `false` if it has changed since it was read. */
  replace(text: string): Promise<boolean>;
}

/** The result of comparing this machine's restrictions with the bucket's. */
export interface RestrictionsRead {
  readonly shared: SharedRestrictions;
  /** For each of the bucket's restrictions that is not in force on this machine, the reason. */
  readonly behind: ReadonlyMap<string, Refusal>;
  /** Why this machine's changes are not in the bucket. */
  readonly unsent: Refusal | null;
}

/** `keep`: this machine takes its own service back, after a reboot or a move that failed. */
export type RestrictedStep = 'take' | 'keep' | 'deploy';

/** The revocations, freezes and policies that this machine's engine obeys. */
export interface OwnRestrictions {
  /**
   * Returns this machine's restrictions that concern the region. Only those are synchronized with the bucket, so the
   * region neither uploads nor changes any other.
   */
  read(shared: SharedRestrictions): Promise<readonly OwnEntry[]>;
  /** Refuses a step if a restriction that could forbid it is not in force on this machine. */
  whyNot(step: RestrictedStep, service: string, read: RestrictionsRead): Promise<Refusal | null>;
}
