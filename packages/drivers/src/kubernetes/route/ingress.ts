import { type ClusterSettings, hasCertificateIssuer, type RouteContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';
import { LABEL, labelOf, MAIN } from '../names.ts';
import type { KubeKinds } from '../objects.ts';
import { readOwn } from './own.ts';
import type { ServiceOrder } from './service.ts';

/** This annotation lists the annotations from fleet.toml, so that removing one there removes it from the Ingress. */
const FLEET_ANNOTATIONS = 'idunn/annotations';

export type IngressSettings = Pick<ClusterSettings, 'ingressClass' | 'ingressAnnotations'>;

export const needsIngress = ({ protocol, names, prefixes }: RouteContract): boolean =>
  protocol === 'http' && (names.length > 0 || prefixes !== undefined);

/** Refuses a route whose Service or Ingress belongs to somebody else. */
export async function checkRouteName(cluster: Cluster, route: RouteContract): Promise<Outcome<unknown>> {
  const service = await readOwn(cluster, 'services', route.name);
  return service.ok && needsIngress(route) ? readOwn(cluster, 'ingresses', route.name) : service;
}

/** Builds a new Ingress, or a merge patch for `before`. A user's `tls` section stays, unless the route has TLS. */
export function ingressOf(
  { fleet, target, contract }: ServiceOrder,
  { ingressClass, ingressAnnotations = {} }: IngressSettings,
  before: KubeKinds['ingresses'] | null,
): object {
  const { name, names, prefixes = ['/'] } = contract;
  const backend = { service: { name, port: { name: MAIN } } };
  const http = { paths: prefixes.map((path) => ({ path, pathType: 'Prefix', backend })) };
  const currentKeys = Object.keys(ingressAnnotations);
  const earlierKeys = before?.metadata.annotations?.[FLEET_ANNOTATIONS]?.split(',').filter(Boolean) ?? [];
  const secretName = `${name}-tls`;
  const hasUserTls = before?.spec?.tls?.some((section) => section.secretName !== secretName) === true;
  // cert-manager orders a certificate only for the hosts of a `tls` section.
  const hasTls =
    names.length > 0 && (contract.tls !== null || (hasCertificateIssuer({ ingressAnnotations }) && !hasUserTls));
  return {
    metadata: {
      name,
      labels: { [LABEL.fleet]: fleet, [LABEL.target]: target },
      annotations: {
        ...Object.fromEntries(earlierKeys.map((key) => [key, null])),
        ...ingressAnnotations,
        [FLEET_ANNOTATIONS]: currentKeys.join(),
      },
    },
    spec: {
      ...(ingressClass !== undefined && { ingressClassName: ingressClass }),
      ...(hasTls && { tls: [{ hosts: names, secretName }] }),
      rules: names.length === 0 ? [{ http }] : names.map((host) => ({ host, http })),
    },
  };
}

export async function ensureIngress(
  cluster: Cluster,
  order: ServiceOrder,
  settings: IngressSettings,
): Promise<Outcome<unknown>> {
  const { name } = order.contract;
  const before = await readOwn(cluster, 'ingresses', name);
  if (!before.ok) return before;
  const ingress = ingressOf(order, settings, before.value);
  const written = await (before.value
    ? cluster.api.patch('ingresses', name, ingress)
    : cluster.api.create('ingresses', ingress));
  if (!written.ok || typeof written.value !== 'string') return written;
  return refused(refusal('cluster-conflict', `The Ingress ${name} changed meanwhile.`));
}

export async function removeIngress({ api, fleet }: Cluster, name: string): Promise<Outcome<unknown>> {
  const ingress = await api.get('ingresses', name);
  if (!ingress.ok) return ingress;
  return ingress.value && labelOf(ingress.value, 'fleet') === fleet ? api.delete('ingresses', name) : ok(null);
}
