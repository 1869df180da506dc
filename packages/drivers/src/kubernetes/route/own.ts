import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';
import { LABEL, labelOf } from '../names.ts';
import type { KubeKinds } from '../objects.ts';

const TITLES = { services: 'Service', ingresses: 'Ingress' } as const;

/** Reads a route's object, and refuses one that somebody else made: Idunn must not take its traffic. */
export async function readOwn<K extends keyof typeof TITLES>(
  { api, fleet }: Cluster,
  kind: K,
  name: string,
): Promise<Outcome<KubeKinds[K] | null>> {
  const found = await api.get(kind, name);
  if (!found.ok || found.value === null || labelOf(found.value, 'fleet') === fleet) return found;
  const label = `kubectl -n ${api.namespace} label ${TITLES[kind].toLowerCase()} ${name} ${LABEL.fleet}=${fleet}`;
  const reason = `The ${TITLES[kind]} ${name} exists, and is not this fleet’s.`;
  const remedy = `Choose another route.name in the binding, or hand it over: ${label}.`;
  return refused(refusal('cluster-request-refused', reason, { remedy }));
}
