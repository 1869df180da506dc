import {
  type Clock,
  monotonicClock,
  type Outcome,
  ok,
  refusal,
  refused,
  systemTimers,
  type Timers,
} from '@idunn/kernel';
import type { ReleaseOperations, ReleaseSource } from '../operations/port.ts';
import type { KubeApi } from './api.ts';
import { awaitRollout } from './await-rollout.ts';
import type { FieldConflicts } from './change.ts';
import { installedCharts } from './helm.ts';
import { applyManifests } from './manifests.ts';
import { currentImage, listNamespaces, listWorkloads, setImage } from './release.ts';
import { dropRoute, hostOwner, routeHost } from './routes.ts';
import { scaleWorkload } from './scale.ts';
import { sleepNamespace, wakeNamespace } from './sleep.ts';
import { parseWorkload } from './workload.ts';

export interface KubernetesOptions {
  readonly api: KubeApi;
  /** Defaults to the system's clock. */
  readonly clock?: Clock;
  /** Defaults to the system's timers. */
  readonly timers?: Timers;
  /** What happens to a field that another manager owns. Defaults to `refuse`. */
  readonly conflicts?: FieldConflicts;
  /** The class of the ingresses that are created. Defaults to the cluster's default class. */
  readonly ingressClass?: string;
}

/**
 * Release operations over one Kubernetes cluster: a release is an image reference, a workload is `KIND/NAME` or
 * `KIND/NAME#CONTAINER`. Give them to `guardedOperations`.
 *
 * @example
 * const api = await connectCluster({ kubeconfig });
 * const cluster = guardedOperations(kubernetesOperations({ api: api.value }), auditing);
 */
export function kubernetesOperations(options: KubernetesOptions): ReleaseOperations {
  const { api, clock = monotonicClock, timers = systemTimers, conflicts = 'refuse', ingressClass = null } = options;
  const ports = { api, clock, timers };
  return {
    description: `the cluster at ${api.server}`,
    currentRelease: ({ namespace, workload }) => currentImage(api, namespace, workload),
    workloads: ({ namespace }) => listWorkloads(api, namespace),
    charts: ({ namespace }) => installedCharts(api, namespace),
    namespaces: () => listNamespaces(api),
    exported: async () => ok(null),
    hostOwner: (host) => hostOwner(api, host),
    async awaitRollout({ namespace, workload, deadlineMs }, progress) {
      const ref = parseWorkload(workload);
      if (!ref.ok) return { kind: 'failed', because: ref.refusal.reason };
      return awaitRollout(ports, { namespace, ref: ref.value, deadlineMs }, progress);
    },
    setRelease: (_, to) => setImage(api, to, conflicts),
    apply: (_, { namespace, source }) => applySource(api, namespace, source, conflicts),
    scale: (_, order, progress = () => {}) => scaleWorkload(ports, order, progress),
    sleep: (_, at) => sleepNamespace(ports, at),
    wake: (_, at) => wakeNamespace(ports, at),
    routeHost: (_, to) => routeHost(api, to, { conflicts, ingressClass }),
    dropRoute: (_, { namespace, host }) => dropRoute(api, namespace, host),
  };
}

async function applySource(
  api: KubeApi,
  namespace: string,
  source: ReleaseSource,
  conflicts: FieldConflicts,
): Promise<Outcome<void>> {
  switch (source.kind) {
    case 'manifests':
      return applyManifests(api, namespace, source.documents, conflicts);
    case 'chart':
      return refused(refusal('chart-not-rendered', `Chart ${source.chart} of ${source.release} is a declaration.`));
    case 'build':
      return refused(refusal('source-not-for-cluster', `Build ${source.build} is of a fleet.`));
  }
}
