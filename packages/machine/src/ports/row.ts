// The types of the table of calls between daemon and agent. One row describes one method of a port.

import {
  type AnyPlan,
  type HealthContract,
  isStaticPlan,
  type LaunchContract,
  type Plan,
  type RouteContract,
  type SecretGrant,
  type StateContract,
} from '@idunn/config';
import type { z } from 'zod';

/** What a call is about. A lease call names only a state, and most channel calls only an activation. */
export interface CallSubject {
  readonly target?: string;
  readonly activation?: string;
  readonly plan?: AnyPlan;
  /** The build that serves now, if the call also starts that one. */
  readonly incumbent?: Plan;
  readonly launch?: LaunchContract;
  readonly health?: HealthContract;
  readonly state?: StateContract | null;
  readonly route?: RouteContract;
  /** The secrets that a call without a launch reads. */
  readonly secrets?: readonly SecretGrant[];
  /** Secrets that the call can do without. It is not refused if they cannot be sent or are not granted. */
  readonly optionalSecrets?: readonly SecretGrant[];
  /** For a call without a plan: the plain Compose project that is being taken over, whose files the call reads. */
  readonly takeOver?: string | undefined;
  /** Other files and directories that the call uses. */
  readonly paths?: readonly string[];
  /** Backup files and directories that the call reads or writes. */
  readonly backups?: readonly (string | undefined)[];
  /** The call runs a command that no release holds in a container, as `idunn exec` does. */
  readonly runsCommand?: boolean;
  /** True if, with these arguments, the call only ends something that an earlier call began. */
  readonly onlyEnds?: boolean;
}

export interface CallRow<Args extends readonly unknown[] = readonly unknown[], Answer = unknown> {
  readonly args: z.ZodType<Args>;
  readonly answer: z.ZodType<Answer>;
  about(...args: Args): CallSubject;
  /** Checks that the reply matches the request, so that it cannot describe a target on another machine. */
  fits?(answer: Answer, args: Args): boolean;
  /**
   * `holds`: the call has exclusive access to its target. `waits`: it starts after earlier `holds` calls. Absent: it
   * starts immediately.
   */
  readonly turn?: 'holds' | 'waits';
  /**
   * Set if the method takes a signal and a progress callback after its arguments. `shared`: a repeated call joins the
   * running work.
   */
  readonly long?: 'shared' | 'own';
  readonly bulk?: true;
  /** An agent may lack this call. */
  readonly optional?: true;
}

/** The arguments that are sent: all those before the first signal or listener. */
type Sent<Args> = Args extends readonly [infer First, ...infer Rest]
  ? [First] extends [AbortSignal | ((...args: never) => unknown)]
    ? []
    : [First, ...Sent<Rest>]
  : Args extends readonly unknown[]
    ? Args
    : never;

/** One row per method. A method that does not return a promise cannot have a row, which is a compile error. */
export type CallRows<Port> = {
  readonly [Name in keyof Port]-?: NonNullable<Port[Name]> extends (...args: infer Args) => Promise<infer Answer>
    ? CallRow<Sent<Args>, Answer> & (undefined extends Port[Name] ? { readonly optional: true } : unknown)
    : never;
};

export const aboutPlan = (asked: AnyPlan): CallSubject =>
  isStaticPlan(asked)
    ? { target: asked.target, plan: asked }
    : { target: asked.target, plan: asked, launch: asked.launch, state: asked.state };

export const ofTarget = (target: string): CallSubject => ({ target });
