// How a region affects a route: where its requests are forwarded, and how its limits change during a move.

import type { RouteContract, RouteLimits } from '@idunn/config';
import { LIMITS } from '../limits.ts';
import { AFFORDABLE_REQUESTS } from './descriptors.ts';
import type { RefusalCode } from './own-answer.ts';
import type { Upstream } from './upstream.ts';

/** The region's view of a route. */
export interface RouteEdge {
  /** How the route listens when no member on this machine serves it. `null` if unknown or impossible here. */
  readonly contract: RouteContract | null;
  /**
   * Where the service runs. A list means another machine. It has the upstreams to that machine's router, indexed by how
   * many times the request has already been forwarded.
   */
  readonly home: 'here' | 'nobody' | readonly Upstream[];
  /** The service is moving, so requests that find no server wait. */
  readonly moving: boolean;
  /** This machine serves a static site. Its answers change nothing, so they may finish even when that ends. */
  readonly isSite?: boolean;
}

/** During a move, the region's contract may let requests wait longer than this machine's own, and more of them. */
export const moveHoldMs = (edge: RouteEdge | null): number => (edge?.moving ? (edge.contract?.holdMs ?? 0) : 0);
export const moveRoom = (edge: RouteEdge | null): number =>
  edge?.moving ? Math.min(edge.contract?.holdRequests ?? 0, AFFORDABLE_REQUESTS) : 0;

/** Returns where to forward a request whose home is another machine, or the refusal code. */
export function onwardTo(home: Exclude<RouteEdge['home'], 'here'>, passes: number): Upstream | RefusalCode {
  if (home === 'nobody') return 'request-without-home';
  const onward = home[passes];
  if (onward === undefined) return 'request-passed-too-often';
  return onward.absence === null ? onward : 'request-home-unreachable';
}

/**
 * Limits for a forwarded request. The home limits its own connections. Each router on the way may hold the request
 * before the service's timeout starts.
 */
export function passedLimits({ limits = {}, holdMs }: RouteContract): RouteLimits {
  const { connections: _, firstByteMs = LIMITS.answerMs, ...rest } = limits;
  return { ...rest, firstByteMs: firstByteMs + LIMITS.passes * holdMs };
}
