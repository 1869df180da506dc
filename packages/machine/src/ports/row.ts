import type { HealthContract, LaunchContract, Plan, RouteContract, StateContract } from '@idunn/release';
import type { z } from 'zod';

/** What a call is about. A lease call names only a state, and most channel calls only an activation. */
export interface CallSubject {
  readonly target?: string;
  readonly activation?: string;
  readonly plan?: Plan;
  readonly launch?: LaunchContract;
  readonly health?: HealthContract;
  readonly state?: StateContract | null;
  readonly route?: RouteContract;
  /** Backup files and directories that the call reads or writes. */
  readonly backups?: readonly (string | undefined)[];
}

export interface CallRow<Args extends readonly unknown[] = readonly unknown[], Answer = unknown> {
  readonly args: z.ZodType<Args>;
  readonly answer: z.ZodType<Answer>;
  about(...args: Args): CallSubject;
  /** Whether the answer speaks of what was asked, and so of no target elsewhere. */
  fits?(answer: Answer, args: Args): boolean;
  /** `holds`: it has its target to itself. `waits`: it begins after those that hold. Absent: it begins at once. */
  readonly turn?: 'holds' | 'waits';
  /** It takes a signal and progress after its arguments. `shared`: a repeat joins the work that still runs. */
  readonly long?: 'shared' | 'own';
  readonly bulk?: true;
  readonly optional?: true;
}

/** Signals and listeners end the arguments that travel. */
type Sent<Args> = Args extends readonly [infer First, ...infer Rest]
  ? [First] extends [AbortSignal | ((...args: never) => unknown)]
    ? []
    : [First, ...Sent<Rest>]
  : Args extends readonly unknown[]
    ? Args
    : never;

/** A row for each method. A method that answers no promise can have none, so it does not compile. */
export type CallRows<Port> = {
  readonly [Name in keyof Port]-?: NonNullable<Port[Name]> extends (...args: infer Args) => Promise<infer Answer>
    ? CallRow<Sent<Args>, Answer> & (undefined extends Port[Name] ? { readonly optional: true } : unknown)
    : never;
};

export const ofTarget = (target: string): CallSubject => ({ target });
