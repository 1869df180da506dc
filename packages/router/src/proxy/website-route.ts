import type { Socket } from 'node:net';
import type { RequestHead } from '../http/request-head.ts';
import type { BalancedRoute } from './balancer.ts';
import type { Member } from './member.ts';
import type { IncumbentSide, Placement } from './placement.ts';
import type { RouteCounts } from './route-counts.ts';
import type { RouteEdge } from './route-edge.ts';
import type { ServingRoute } from './serving-route.ts';
import type { SettingsCache } from './settings-cache.ts';

/** The parts of `ServingRoute` that differ between the websites of one route. */
type OfWebsite = 'website' | 'counts' | 'gate' | 'place' | 'pick' | 'has' | 'hasOther' | 'unserved' | 'saturated';

/** What a website, and the listener that leads to it, need of its route. */
export interface WebsiteRoute extends Omit<ServingRoute, OfWebsite | 'sleep'>, BalancedRoute {
  readonly target: string;
  readonly counts: RouteCounts;
  readonly share: { place(incumbent: IncumbentSide, from: RequestHead | string): Placement | null };
  readonly settings: ReturnType<SettingsCache['of']> | undefined;
  readonly sleep: NonNullable<ServingRoute['sleep']> | null;
  readonly home: RouteEdge['home'];
  readonly reachesHome: boolean;
  readonly isTransparent: boolean;
  readonly noindex: boolean;
  isHeld(website: string): boolean;
  isVacant(members: readonly Member[]): boolean;
  acceptStream(client: Socket): void;
}
