import type { RouteContract } from '@idunn/config';
import type { Evidence } from '@idunn/kernel';
import type { RouteState } from '../../ports/route-port.ts';

export const ROUTE_TROUBLES = ['proxy-unreachable', 'proxy-lagging', 'proxy-edited', 'firewall-not-applied'] as const;

export interface RouteTrouble {
  readonly code: (typeof ROUTE_TROUBLES)[number];
  readonly detail: string;
}

/**
 * True if the route depends on the operator's proxy or firewall. Those send no change events, so the route must be
 * polled.
 */
export const needsProxyOrFirewall = ({ proxy, firewall }: RouteContract): boolean =>
  proxy !== undefined || firewall === true;

/** Problems with the proxy that carries a route, and with the route's firewall rule. */
export function routeTroubles(contract: RouteContract, served: Evidence<RouteState>): readonly RouteTrouble[] {
  if (served.kind === 'absent') return [];
  if (served.kind === 'unknown') {
    return contract.proxy === undefined ? [] : [{ code: 'proxy-unreachable', detail: served.because }];
  }
  const { amiss, members, firewall = `No allow is recorded for route ${contract.name}.` } = served.value;
  const troubles: RouteTrouble[] = [];
  if (amiss !== undefined) troubles.push({ code: `proxy-${amiss.kind}`, detail: amiss.because });
  if (contract.firewall === true && firewall !== true && members.length > 0) {
    troubles.push({ code: 'firewall-not-applied', detail: firewall });
  }
  return troubles;
}
