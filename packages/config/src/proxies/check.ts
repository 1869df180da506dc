import type { BindingShape } from '../binding/schema.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import type { Feature } from '../combinations/features.ts';
import { placesOfDrivers } from '../combinations/places.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { haproxyRules } from './haproxy.ts';
import { nginxRules } from './nginx.ts';
import type { BoundRoute, ProxyRules } from './rules.ts';

/** Returns `null` if the built-in router serves the route. */
export const rulesOf = ({ driver }: BoundRoute): ProxyRules | null =>
  ({ router: null, haproxy: haproxyRules, nginx: nginxRules, 'nginx-stream': nginxRules })[driver];

/** Whether the route's driver can serve `route.internal`. */
export const canServeInternal = (route: BoundRoute): boolean => rulesOf(route) === null;

/**
 * Maps a binding's field to its feature in the table of combinations. A proxy's rules give the reason for a refusal.
 */
const FEATURE_OF_FIELD: Readonly<Record<string, Feature>> = {
  region: 'region',
  'route.tls.acme': 'acme',
  'route.password': 'password',
  'route.allow': 'password',
  'route.login': 'login',
  'route.sleep_after': 'sleep',
  'route.name_redirects': 'name-redirects',
  'route.proxy_protocol': 'proxy-protocol',
  'route.limits.body_bytes': 'body-limit',
};

/** A field that the route's driver cannot honour is refused, never ignored. */
export function checkProxy(
  document: Document,
  { route, rollout, endpoint }: Sections<BindingShape>,
): readonly ConfigFault[] {
  if (route === undefined) return [];
  const isSet = (field: string): boolean =>
    field.split('.').reduce<unknown>((table, key) => Object(table)[key], document.value) !== undefined;
  const [proxy, places] = [rulesOf(route), placesOfDrivers(route.driver)];
  // Each entry is the reason why the driver cannot honour that field, or `false` if there is no problem.
  const unmet = {
    'endpoint.to_port':
      proxy?.needsSecondPort === true &&
      rollout?.strategy === 'stop-then-start' &&
      isSet('endpoint.to_port') &&
      endpoint?.from_port === endpoint?.to_port &&
      "it sends to whoever has the old build's port, so the next build needs a second one",
    // A proxy's own rules replace this reason.
    'route.configuration': isSet('route.configuration') && 'it has no such file',
    'route.sticky':
      refusedCell('replicas', places) !== null &&
      Boolean(route.sticky) &&
      'only the built-in router has replicas; take it out, or use route.driver = "router"',
    'route.password': proxy !== null && isSet('route.password') && 'only the built-in router asks for it',
    'route.login': proxy !== null && isSet('route.login') && 'only the built-in router asks for it',
    'route.allow': proxy !== null && isSet('route.allow') && 'only the built-in router checks the addresses',
    'route.name_redirects': proxy !== null && isSet('route.name_redirects') && 'only the built-in router has them',
    'route.sleep_after': proxy !== null && isSet('route.sleep_after') && 'only the built-in router wakes a service',
    'route.internal': !canServeInternal(route) && isSet('route.internal') && 'only the built-in router has it',
    ...proxy?.unmet(route, isSet),
  };

  return Object.entries(unmet).flatMap(([field, why]) => {
    if (why === false) return [];
    const message = `${field}: with route.driver = "${route.driver}": ${why}`;
    const fault = [field.split('.'), 'route-driver-unable', message, document.place(['route', 'driver'])] as const;
    const feature = FEATURE_OF_FIELD[field];
    const cell = feature === undefined ? null : refusedCell(feature, places);
    return cell === null ? [faultAt(document, ...fault)] : cellFaults(cell, document, ...fault);
  });
}
