import type { ClusterSettings } from '../fleet/clusters.ts';
import { OWN_NODE } from '../model/graph.ts';
import type { BindingDocument } from './parse.ts';
import type { Binding } from './schema.ts';

/**
 * The default drain in a cluster is short. Kubernetes counts no open requests, so Idunn always waits the whole time,
 * and the old pods take up room until then.
 */
const DRAIN_MS = 5_000;
/** The ingress ends TLS, so the Service speaks plain HTTP. Traefik would speak TLS to a Service on port 443. */
const PORT_BEHIND_TLS = 80;

export const isClusterBinding = ({ workload }: Binding): boolean => workload.driver === 'kubernetes';

/** The machine that has a binding's files and its signer. For a cluster that is the daemon's own. */
export const machineOfFiles = (binding: Binding): string => (isClusterBinding(binding) ? OWN_NODE : binding.node);

/**
 * Adapts a binding to the cluster that its `node` names, and returns any other binding unchanged. Settings that apply
 * only to a machine are replaced, so that changing `node` alone moves a binding into a cluster.
 */
export function placedIn(
  clusters: ReadonlyMap<string, ClusterSettings> | undefined,
  bound: BindingDocument,
): BindingDocument {
  const { node, target, workload, state, route, endpoint, rollout } = bound.binding;
  const cluster = clusters?.get(node);
  if (cluster === undefined) return bound;

  const host = `${route?.name ?? target}.${cluster.namespace}.svc`;
  // A program with state is still rehearsed on the daemon's machine, and needs its users there.
  const users = state === undefined ? {} : workload;
  const setsDrain = Object.hasOwn(bound.document.value['rollout'] ?? {}, 'drain_ms');
  const binding: Binding = {
    ...bound.binding,
    workload: {
      ...users,
      ...(workload.grants && { grants: workload.grants }),
      driver: 'kubernetes',
      single_process: false,
      mount: [],
      devices: [],
    },
    continuity: { ...bound.binding.continuity, failed_after_ms: undefined },
    endpoint: endpoint && { host: '0.0.0.0' },
    rollout: setsDrain ? rollout : { ...rollout, drain_ms: DRAIN_MS },
    route: route && { ...route, listen: { host, port: route.tls === undefined ? route.listen.port : PORT_BEHIND_TLS } },
  };
  return { ...bound, binding };
}
