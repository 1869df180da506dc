import type { BindingShape } from '../binding/schema.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import type { Feature } from '../combinations/features.ts';
import { placesOfDrivers } from '../combinations/places.ts';
import { type Document, faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import type { Sections } from '../configuration/sections.ts';
import { haproxyRules } from './haproxy.ts';
import { nginxRules } from './nginx.ts';
import type { BoundRoute, ProxyRules } from './rules.ts';

/** `null`: the built-in router carries the route. */
export const rulesOf = ({ driver }: BoundRoute): ProxyRules | null =>
  ({ router: null, haproxy: haproxyRules, nginx: nginxRules, 'nginx-stream': nginxRules })[driver];

/** The fields that are rows of the table of combinations. A proxy's rules say why it refuses them. */
const FEATURE_OF_FIELD: Readonly<Record<string, Feature>> = {
  region: 'region',
  'route.tls.acme': 'acme',
  'route.proxy_protocol': 'proxy-protocol',
  'route.limits.body_bytes': 'body-limit',
};

/** A field that the route's driver cannot honour is refused, never ignored. */
export function checkProxy(
  document: Document,
  { route, rollout, endpoint }: Sections<BindingShape>,
): readonly ConfigFault[] {
  if (route === undefined) return [];
  const said = (field: string): boolean =>
    field.split('.').reduce<unknown>((table, key) => Object(table)[key], document.value) !== undefined;
  const unmet = {
    'endpoint.to_port':
      route.driver !== 'router' &&
      rollout?.strategy === 'stop-then-start' &&
      said('endpoint.to_port') &&
      endpoint?.from_port === endpoint?.to_port &&
      "it sends to whoever has the old build's port, so the next build needs a second one",
    'route.configuration': route.driver === 'router' && said('route.configuration') && 'it has no such file',
    'route.protocol':
      (route.driver === 'nginx' && route.protocol === 'tcp' && 'it carries http; "nginx-stream" carries tcp') ||
      (route.driver === 'nginx-stream' && route.protocol === 'http' && 'it carries tcp; "nginx" carries http'),
    'route.sticky':
      route.driver !== 'router' &&
      Boolean(route.sticky) &&
      'only the built-in router has replicas; take it out, or use route.driver = "router"',
    ...rulesOf(route)?.unmet(route, said),
  };
  return Object.entries(unmet).flatMap(([field, why]) => {
    if (why === false) return [];
    const message = `${field}: with route.driver = "${route.driver}": ${why}`;
    const fault = [field.split('.'), 'route-driver-unable', message, document.place(['route', 'driver'])] as const;
    const feature = FEATURE_OF_FIELD[field];
    const cell = feature === undefined ? null : refusedCell(feature, placesOfDrivers(route.driver));
    return cell === null ? [faultAt(document, ...fault)] : cellFaults(cell, document, ...fault);
  });
}
