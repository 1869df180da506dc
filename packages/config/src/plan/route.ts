import type { BoundWebsite } from '../binding/compose.ts';
import type { BindingDocument } from '../binding/parse.ts';
import { routeName } from '../fleet/fleet.ts';
import type { RouteContract, RouteLimits, RouteTls, RouteWebsite } from '../model/plan.ts';
import { rulesOf } from '../proxies/check.ts';
import type { BoundRoute } from '../proxies/rules.ts';

/**
 * The default time for which requests are held if the service can move or migrate, so that its program has time to
 * start.
 */
export const SLOW_START_HOLD_MS = 15_000;

/** Unset optional fields are omitted from the contract, so the plan's digest is unaffected. */
export function compileRoute(bound: BindingDocument, speaks: 'http' | 'h2c' | 'tcp' | undefined): RouteContract | null {
  const { route, region, state, compose } = bound.binding;
  const name = routeName(bound);
  if (route === undefined || name === null) return null;
  const isHoldSet = Object.hasOwn(bound.document.value['route'] ?? {}, 'hold_ms');
  const isSlow = region !== undefined || state?.backup_on_deploy === true || (state?.transition ?? 'none') !== 'none';
  const proxy = rulesOf(route)?.contract(route);
  const websites = Object.entries(compose?.websites ?? {}).map(([key, one]) => ({ name: key, ...compileAddress(one) }));
  return {
    name,
    protocol: route.protocol,
    ...compileAddress(route),
    ...(websites.length > 0 && { websites }),
    ...(route.sticky ? { sticky: route.sticky === true ? 'client' : route.sticky } : {}),
    ...(route.internal && { internal: route.internal }),
    proxyProtocol: route.proxy_protocol,
    idleMs: route.idle_ms,
    holdMs: isSlow && !isHoldSet ? SLOW_START_HOLD_MS : route.hold_ms,
    holdRequests: route.hold_requests,
    holdBytes: route.hold_bytes,
    ...(route.trusted_proxies === undefined ? {} : { trustedProxies: route.trusted_proxies }),
    ...(speaks === 'h2c' ? { serviceProtocol: speaks } : {}),
    ...(route.limits === undefined ? {} : { limits: compileLimits(route.limits) }),
    ...(region === undefined ? {} : { inRegion: true }),
    ...(proxy === undefined ? {} : { proxy }),
    ...(route.firewall ? { firewall: true } : {}),
  };
}

const compileAddress = (website: Omit<BoundWebsite, 'to' | 'health'>): Omit<RouteWebsite, 'name'> => ({
  listen: website.listen,
  names: website.names,
  ...(website.name_redirects && { nameRedirects: website.name_redirects }),
  ...(website.password && { password: website.password }),
  ...(website.login && { login: website.login }),
  ...(website.allow && { allow: website.allow }),
  ...(website.prefixes && { prefixes: website.prefixes }),
  ...(website.match_as_text === true && { matchAsText: true }),
  ...(website.strip_prefix === true && { stripPrefix: true }),
  ...(website.add_prefix !== undefined && { addPrefix: website.add_prefix }),
  tls: website.tls === undefined ? null : compileTls(website.tls),
  redirect: website.redirect ?? null,
});

const compileTls = ({ certificate, key, more, http2 }: NonNullable<BoundRoute['tls']>): RouteTls => ({
  // A checked binding has both files, or ACME.
  ...(certificate === undefined || key === undefined
    ? { certificates: [], acme: true }
    : { certificates: [{ certificate, key }, ...more] }),
  ...(http2 === undefined ? {} : { http2 }),
});

const compileLimits = (limits: NonNullable<BoundRoute['limits']>): RouteLimits => ({
  ...(limits.body_bytes === undefined ? {} : { bodyBytes: limits.body_bytes }),
  ...(limits.first_byte_ms === undefined ? {} : { firstByteMs: limits.first_byte_ms }),
  ...(limits.connections === undefined ? {} : { connections: limits.connections }),
});
