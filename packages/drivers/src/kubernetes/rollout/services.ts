import type { RouteMember } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';
import { LABEL, labelOf, labelsOf, MAIN, ROUTER } from '../names.ts';
import type { KubeObject, KubeService } from '../objects.ts';
import type { SetKind } from '../sets/read.ts';

/** A temporary refusal. The engine shows the reason, stops the clock of the rollout's window, and asks again. */
export const notYet = (reason: string): Outcome<never> => refused(refusal('router-unreachable', reason));

const ownedBy = (apiVersion: string, kind: string, owners: readonly KubeObject[]): object => ({
  ownerReferences: owners.map(({ metadata: { name, uid } }) => ({ apiVersion, kind, name, uid })),
});

/** The Services through which the routers reach each side, except those of routers that are ending. */
export const sidesOf = (cluster: Cluster, target: string, activation?: string): readonly KubeService[] =>
  cluster
    .cached('services')
    .of(target, activation, ROUTER)
    .filter(({ metadata }) => metadata.ownerReferences?.[0]?.kind !== 'Pod');

export const throughService = ({ spec }: KubeService, member: RouteMember): RouteMember => ({
  ...member,
  backend: { host: spec.clusterIP ?? '', port: member.backend.port },
});

/** Returns the member with the address of its own Service. The incumbent's set owns that Service. */
export async function ensureSide(
  cluster: Cluster,
  incumbent: KubeObject & { readonly kind: SetKind },
  member: RouteMember,
): Promise<Outcome<RouteMember>> {
  const owner = { fleet: cluster.fleet, target: labelOf(incumbent, 'target'), activation: member.activation };
  const [known] = sidesOf(cluster, owner.target, owner.activation);
  if (known !== undefined) return ok(throughService(known, member));
  const labels = labelsOf({ ...owner, process: ROUTER });
  const kind = incumbent.kind === 'statefulsets' ? 'StatefulSet' : 'ReplicaSet';
  const made = await cluster.api.create('services', {
    metadata: { generateName: 'idunn-rollout-', labels, ...ownedBy('apps/v1', kind, [incumbent]) },
    spec: { selector: labelsOf(owner), ports: [{ port: member.backend.port, targetPort: MAIN }] },
  });
  if (!made.ok) return made;
  if (made.value === 'exists') return notYet('the name of a Service was taken');
  await cluster.caughtUp('services', made.value);
  return ok(throughService(made.value, member));
}

/** Stopping routers still need these Services. So the pods become their owners, and Kubernetes deletes them later. */
export async function releaseSides(cluster: Cluster, target: string): Promise<Outcome<unknown>> {
  const pods = cluster.pods(target, undefined, ROUTER);
  for (const { metadata } of sidesOf(cluster, target)) {
    const released = await (pods.length === 0
      ? cluster.api.delete('services', metadata.name)
      : cluster.api.patch('services', metadata.name, { metadata: ownedBy('v1', 'Pod', pods) }));
    if (!released.ok) return released;
  }
  return ok(await cluster.shows(() => sidesOf(cluster, target).length === 0));
}

export const selectsRouters = ({ spec }: KubeService): boolean => spec.selector?.[LABEL.process] === ROUTER;

/** Moves the route between the incumbent's own pods and its routers, by one conditional write (K2). */
export async function select(cluster: Cluster, route: KubeService, process: string): Promise<Outcome<'shared'>> {
  const { name, resourceVersion } = route.metadata;
  const patched = await cluster.api.patch('services', name, {
    // The annotation always changes, so that a delayed earlier write fails.
    metadata: { resourceVersion, annotations: { 'idunn/selected-after': resourceVersion } },
    spec: { selector: { [LABEL.process]: process } },
  });
  if (!patched.ok) return patched;
  if (patched.value === 'conflict') return notYet(`the Service ${name} has changed since it was read`);
  await cluster.caughtUp('services', patched.value);
  return ok('shared');
}
