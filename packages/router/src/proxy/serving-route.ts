import type { Clock, Timers } from '@idunn/kernel';
import type { RouteLimits } from '@idunn/release';
import type { RequestHead } from '../http/request-head.ts';
import type { Log } from '../log.ts';
import type { Budget } from './budget.ts';
import type { Observations } from './observations.ts';
import type { RefusalCode } from './own-answer.ts';
import type { Placement } from './placement.ts';
import type { RouteCounts } from './route-counts.ts';
import type { Upstream } from './upstream.ts';
import type { WaitingLine } from './waiting-line.ts';

/** What an exchange or a stream needs of its route. */
export interface ServingRoute {
  readonly name: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
  readonly observations: Observations;
  readonly budget: Budget;
  readonly line: WaitingLine;
  readonly counts: RouteCounts;
  /** `null` where no share concerns it. */
  readonly share: { request(head: RequestHead): Placement | null; stream(address: string): Placement | null };
  readonly holding: boolean;
  /** No member listens. */
  readonly unserved: boolean;
  /** Every member is absent, or the service moves: requests wait for the next one as through a switch. */
  readonly vacant: boolean;
  readonly switchPending: boolean;
  /** Every member has as many connections as it may, or others wait for the next free one. */
  readonly saturated: boolean;
  /** A deployment is under way that requests may wait for beyond the contract's time. */
  readonly holdsLong: boolean;
  readonly holdMs: number;
  readonly holdRequests: number;
  readonly idleMs: number;
  readonly limits: RouteLimits;
  /**
   * Where the next request goes that was passed on so often, or why nowhere. `from` tells a sticky route the client: a
   * request's head, a stream's address, or `null` for Idunn's own observation, which has to reach each member in turn.
   */
  pick(passes: number, from: RequestHead | string | null, avoided?: Upstream | null): Upstream | RefusalCode;
  /** One of several members, other than this one, takes requests. */
  hasOther(member: Upstream): boolean;
  has(member: Upstream): boolean;
  /** A fault of our own ended an exchange or a stream. */
  faulted(error: unknown): void;
}
