import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type ClusterSettings, hasCertificateIssuer, type RouteContract } from '@idunn/release';
import type { Cluster } from '../connection/cluster.ts';
import { LABEL, labelOf, MAIN, serviceName } from '../names.ts';
import type { KubeObject } from '../objects.ts';
import type { ServiceOrder } from './service.ts';

/** Lists the annotations that came from fleet.toml, so that one which leaves the file also leaves the Ingress. */
const GIVEN = 'idunn/annotations';

export type IngressSettings = Pick<ClusterSettings, 'ingressClass' | 'ingressAnnotations'>;

export const needsIngress = ({ protocol, names, prefixes }: RouteContract): boolean =>
  protocol === 'http' && (names.length > 0 || prefixes !== undefined);

/** Idunn takes no traffic from an object that somebody else made. */
export function notOurs({ api, fleet }: Cluster, kind: 'Service' | 'Ingress', name: string): Outcome<never> {
  const label = `kubectl -n ${api.namespace} label ${kind.toLowerCase()} ${name} ${LABEL.fleet}=${fleet}`;
  const remedy = `Choose another route.name in the binding, or hand it over: ${label}.`;
  return refused(
    refusal('cluster-request-refused', `The ${kind} ${name} exists, and is not this fleet’s.`, { remedy }),
  );
}

/** A new Ingress, or the merge patch of the one before. A `tls` section that the user added stays. */
function ingressOf(
  { fleet, target, contract }: ServiceOrder,
  { ingressClass, ingressAnnotations = {} }: IngressSettings,
  before: KubeObject | null,
): object {
  const { names, prefixes = ['/'] } = contract;
  const name = serviceName(contract.name);
  const backend = { service: { name, port: { name: MAIN } } };
  const http = { paths: prefixes.map((path) => ({ path, pathType: 'Prefix', backend })) };
  const given = Object.keys(ingressAnnotations);
  const earlier = before?.metadata.annotations?.[GIVEN]?.split(',').filter(Boolean) ?? [];
  // cert-manager orders a certificate only for the hosts of a `tls` section.
  const hasTls = names.length > 0 && (contract.tls !== null || hasCertificateIssuer({ ingressAnnotations }));
  return {
    metadata: {
      name,
      labels: { [LABEL.fleet]: fleet, [LABEL.target]: target },
      annotations: {
        ...Object.fromEntries(earlier.map((key) => [key, null])),
        ...ingressAnnotations,
        [GIVEN]: given.join(),
      },
    },
    spec: {
      ...(ingressClass !== undefined && { ingressClassName: ingressClass }),
      ...(hasTls && { tls: [{ hosts: names, secretName: `${name}-tls` }] }),
      rules: names.length === 0 ? [{ http }] : names.map((host) => ({ host, http })),
    },
  };
}

export async function keepIngress(
  cluster: Cluster,
  order: ServiceOrder,
  settings: IngressSettings,
): Promise<Outcome<unknown>> {
  const name = serviceName(order.contract.name);
  const before = await cluster.api.get('ingresses', name);
  if (!before.ok) return before;
  if (before.value && labelOf(before.value, 'fleet') !== cluster.fleet) return notOurs(cluster, 'Ingress', name);
  const ingress = ingressOf(order, settings, before.value);
  const kept = await (before.value
    ? cluster.api.patch('ingresses', name, ingress)
    : cluster.api.create('ingresses', ingress));
  if (!kept.ok || typeof kept.value !== 'string') return kept;
  return refused(refusal('cluster-conflict', `The Ingress ${name} changed meanwhile.`));
}

export async function removeIngress({ api, fleet }: Cluster, name: string): Promise<Outcome<unknown>> {
  const found = await api.get('ingresses', name);
  if (!found.ok) return found;
  return found.value && labelOf(found.value, 'fleet') === fleet ? api.delete('ingresses', name) : ok(null);
}
