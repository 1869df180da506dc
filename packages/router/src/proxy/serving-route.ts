import type { RouteLimits } from '@idunn/config';
import type { Clock, Timers } from '@idunn/kernel';
import type { RequestHead } from '../http/request-head.ts';
import type { Log } from '../log.ts';
import type { Sleep } from '../model/route-settings.ts';
import type { Budget } from './budget.ts';
import type { Observations } from './observations.ts';
import type { RefusalCode } from './own-answer.ts';
import type { PasswordGate } from './password-gate.ts';
import type { Placement } from './placement.ts';
import type { Quiescence } from './quiescence.ts';
import type { WebsiteCounts } from './route-counts.ts';
import type { Upstream } from './upstream.ts';
import type { WaitingLine } from './waiting-line.ts';

/** A route as an exchange or a stream sees it: from the website that the client asked for. */
export interface ServingRoute {
  readonly name: string;
  readonly website: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
  readonly observations: Observations;
  readonly budget: Budget;
  readonly line: WaitingLine;
  readonly counts: WebsiteCounts;
  /** Takes a request's head or a stream's address. Returns `null` if no share applies. */
  place(from: RequestHead | string): Placement | null;
  readonly gate: PasswordGate | null;
  readonly holding: boolean;
  readonly quiescence: Quiescence | null;
  /** No member listens. */
  readonly unserved: boolean;
  /** Every member is absent, or the service is moving. Requests wait for the next member, as during a switch. */
  readonly vacant: boolean;
  readonly sleep?: Sleep['phase'] | null;
  readonly wanted?: (() => void) | undefined;
  readonly switchPending: boolean;
  /** Every member is at its connection limit, or other requests are already waiting for a free connection. */
  readonly saturated: boolean;
  /** A deployment is in progress, and requests may wait for it longer than the contract allows. */
  readonly holdsLong: boolean;
  readonly holdMs: number;
  readonly holdRequests: number;
  readonly idleMs: number;
  readonly limits: RouteLimits;
  /**
   * Picks the upstream for a request that was forwarded `passes` times, or returns a refusal code. `from` identifies
   * the client for a sticky route: a request's head or a stream's address. It is `null` for Idunn's own observation,
   * which must reach each member in turn.
   */
  pick(passes: number, from: RequestHead | string | null, avoided?: Upstream | null): Upstream | RefusalCode;
  /** Whether the route has several members, and one other than this takes requests. */
  hasOther(member: Upstream): boolean;
  has(member: Upstream): boolean;
  /** An internal fault ended an exchange or a stream. */
  faulted(error: unknown): void;
}
