import type { DriverHandle, PodSetReport } from '@idunn/authority';
import { type Digest, digestJson, isDigest } from '@idunn/kernel';
import type { OpaqueIdentity } from '@idunn/readiness';
import type { Cluster } from '../connection/cluster.ts';
import { labelOf, MAIN, objectName } from '../names.ts';
import type { KubeObject, KubePod, KubeSet } from '../objects.ts';
import { conditionOf, hasEnded, isDeleted, isOnLostNode, reportOf } from '../pods/status.ts';

export type SetHandle = DriverHandle<'opaque', OpaqueIdentity>;
export type SetOwner = Pick<SetHandle, 'target' | 'activation'>;

export const SET_KINDS = ['replicasets', 'statefulsets'] as const;
export type SetKind = (typeof SET_KINDS)[number];

/** The annotations that record what a set was created with. */
export const ANNOTATION = {
  release: 'idunn/release',
  executable: 'idunn/executable',
  template: 'idunn/template',
  gated: 'idunn/gated',
  leastReady: 'idunn/least-ready',
} as const;

export const annotationOf = ({ metadata }: KubeObject, name: keyof typeof ANNOTATION): string | undefined =>
  metadata.annotations?.[ANNOTATION[name]];

/** A gated set has no pod until its grant raises the count, which is the first change of its `spec` (I1). */
export const isAtGate = (set: KubeSet): boolean =>
  annotationOf(set, 'gated') !== undefined && set.metadata.generation === 1;

/** Whether a StatefulSet's pod is stuck on a lost node. Kubernetes does not replace it while it may still run. */
const isStranded = (pod: KubePod): boolean =>
  pod.metadata.ownerReferences?.[0]?.kind === 'StatefulSet' &&
  isDeleted(pod) &&
  !hasEnded(pod) &&
  (isOnLostNode(pod) || conditionOf(pod, 'DisruptionTarget')?.reason === 'DeletionByTaintManager');

/** Builds a handle from a set, or from a pod that has outlived its set. `argv` is the pod template's digest. */
export function handleOf({ target, activation }: SetOwner, setOrPod: KubeObject): SetHandle {
  const { uid, ownerReferences = [] } = setOrPod.metadata;
  const instance = ownerReferences.find(({ kind }) => kind.endsWith('Set'))?.uid ?? uid;
  const argv = annotationOf(setOrPod, 'template') ?? '';
  return {
    version: 1,
    driver: 'opaque',
    target,
    activation,
    identity: { kind: 'opaque', instance },
    ...(isDigest(argv) && { argv }),
  };
}

/** The set of the service's own process, unless it is gone or being deleted. */
export function setOf(cluster: Cluster, owner: SetOwner): (KubeSet & { readonly kind: SetKind }) | null {
  const name = objectName(owner);
  for (const kind of SET_KINDS) {
    const set = cluster.cached(kind).get(name);
    if (set !== undefined && !isDeleted(set)) return { ...set, kind };
  }
  return null;
}

/** The pods that count towards the set's size. */
export const podsOf = (cluster: Cluster, { target, activation }: SetOwner): readonly KubePod[] =>
  cluster
    .pods(target, activation, MAIN)
    .filter((pod) => !isDeleted(pod) && !hasEnded(pod))
    .toSorted((one, other) => one.metadata.name.localeCompare(other.metadata.name));

/** The service's sets, and its pods that may still run, of one target or of all. */
export function livingOf(cluster: Cluster, target?: string): readonly KubeObject[] {
  const read = <K extends SetKind | 'pods'>(kind: K) =>
    target === undefined ? cluster.cached(kind).all() : cluster.cached(kind).of(target);
  const living = [...SET_KINDS.flatMap(read), ...read('pods').filter((pod) => !hasEnded(pod))];
  return living.filter((object) => labelOf(object, 'process') === MAIN);
}

export function setReportOf(cluster: Cluster, owner: SetOwner): PodSetReport | null {
  const set = setOf(cluster, owner);
  if (set === null) return null;
  const reason = conditionOf(set, 'ReplicaFailure')?.message;
  const lostNode = cluster.pods(owner.target, owner.activation).find(isStranded)?.spec.nodeName;
  return {
    wanted: set.spec.replicas,
    pods: podsOf(cluster, owner).map(reportOf),
    ...(reason && { reason }),
    ...(lostNode && { lost: lostNode }),
  };
}

/** The digest covers only the pod's `spec`, because versions of Kubernetes write a template's metadata differently. */
export const templateDigest = ({ spec }: KubeSet): Digest => digestJson(spec.template.spec);

const imageOf = ({ spec }: Pick<KubePod, 'spec'>): string =>
  spec.containers.find(({ name }) => name === MAIN)?.image ?? 'no image';

/** How a set or its pods were changed since the start (K1); `null` if they were not. */
export function changeOf(set: KubeSet, pods: readonly KubePod[]): string | null {
  const { name, generation } = set.metadata;
  if (generation !== 1 && templateDigest(set) !== annotationOf(set, 'template')) {
    return `The pod template of ${name} was edited`;
  }
  // Only the digests are compared, because an admission controller may replace the registry with a mirror.
  const digest = imageOf(set.spec.template).split('@')[1];
  const changedPod = pods.find((pod) => imageOf(pod).split('@')[1] !== digest);
  return changedPod === undefined ? null : `The pod ${changedPod.metadata.name} runs ${imageOf(changedPod)}`;
}
