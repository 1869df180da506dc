import { join } from 'node:path';

/** These addresses exist only in the cluster's network namespace, which has no way out. */
export const NETWORKS = { LAN: '10.77.0', PODS: '10.244', SERVICES: '10.96.0.0/16' } as const;
/** The address of the control plane, the test and its daemon. Pods reach what listens on it. */
export const HOST = `${NETWORKS.LAN}.1`;
export const API_SERVER = `https://${HOST}:6443`;
/** Plain HTTP, without a login. */
export const REGISTRY = `${HOST}:5000`;

export const NODES: readonly string[] = ['n1', 'n2', 'n3'];
/** The only node that a test may cut off. */
export const LOSABLE_NODE = 'n3';
/** Node selectors. A namespace keeps its pods on the steady nodes unless its test says otherwise. */
export const PLACEMENTS = { steady: 'test=steady', losable: 'test=losable', all: '' } as const;

/** Names the directory of a running cluster. */
export const CLUSTER_VARIABLE = 'IDUNN_TEST_CLUSTER';

/** A file of the cluster: `kubeconfig` (the administrator's), `bin/kubectl`, `api.log`, `n1.log`. */
export function clusterFile(name: string): string {
  const directory = process.env[CLUSTER_VARIABLE];
  if (!directory) throw new Error('There is no cluster: call enterCluster() first.');
  return join(directory, name);
}
