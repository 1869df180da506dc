import type { DriverTrial, ProxyDriver, ProxyName, ProxyOptions } from '@idunn/drivers';
import type { RouteContract } from '@idunn/release';
import type { Ground } from '../ground.ts';

/** Each imports its driver when it is called, so a fleet without that proxy loads none of it. */
export interface ProxyEntry {
  open(options: ProxyOptions, ground: Ground): Promise<ProxyDriver>;
  /** Whether the proxy can carry this route; with `null`, whether it is there at all. It changes nothing. */
  trial(ground: Ground, route: RouteContract | null): Promise<DriverTrial>;
}

export const PROXIES: { readonly [name in ProxyName]?: ProxyEntry } = {
  // haproxy
  // nginx
};
