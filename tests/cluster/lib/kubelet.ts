import type { KubeApi, KubeRequest, KubeWatch } from '@idunn/ladder/kubernetes';

type PatchType = NonNullable<KubeRequest['body']>['type'];
const MERGE: PatchType = 'application/merge-patch+json';

const NODE = 'node-1';
const SIZE = { cpu: '8', memory: '32Gi', pods: '1000' };
const LABELS = { 'kubernetes.io/hostname': NODE, 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' };

interface Pod {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly deletionTimestamp?: string };
  readonly spec: { readonly containers: readonly { readonly name: string; readonly image: string }[] };
  readonly status: { readonly containerStatuses?: unknown };
}

/**
 * Stands in for the kubelet of one node: it says that pods run, and starts nothing. A pod with an image that is called
 * `absent` waits for it, as it would for one that no registry has.
 */
export async function runKubelet(api: KubeApi, nextAddress?: () => string): Promise<{ stop(): void }> {
  const node = `/api/v1/nodes/${NODE}`;
  await change(
    api,
    node,
    { apiVersion: 'v1', kind: 'Node', metadata: { name: NODE, labels: LABELS } },
    'application/apply-patch+yaml',
  );
  const ready = { type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'it stands in', ...sinceNow() };
  await change(api, `${node}/status`, { status: { capacity: SIZE, allocatable: SIZE, conditions: [ready] } });
  await change(api, node, { spec: { taints: null } });
  let watch: KubeWatch | null = null;
  const end = new AbortController();
  const follow = async (): Promise<void> => {
    while (!end.signal.aborted) {
      const query = { fieldSelector: `spec.nodeName=${NODE}` };
      // What is there already is told first.
      watch = await api.watch('/api/v1/pods', query, (type, pod) => {
        // A pod that is gone meanwhile, or a server that ends, is nobody's fault.
        if (type === 'ADDED' || type === 'MODIFIED') tend(api, pod as Pod, nextAddress).catch(() => undefined);
      });
      await watch.ended;
    }
  };
  void follow().catch((error: unknown) => {
    if (!end.signal.aborted) throw error;
  });
  return {
    stop() {
      end.abort();
      watch?.stop();
    },
  };
}

async function tend(api: KubeApi, { metadata, spec, status }: Pod, nextAddress?: () => string): Promise<void> {
  const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`;
  if (metadata.deletionTimestamp !== undefined) {
    const value = { apiVersion: 'v1', kind: 'DeleteOptions', gracePeriodSeconds: 0 };
    await api.request({ method: 'DELETE', path, body: { type: 'application/json', value } });
    return;
  }
  if (status.containerStatuses !== undefined) return;
  const runs = !spec.containers.some(({ image }) => image.includes('absent'));
  const state = runs
    ? { running: { startedAt: now() } }
    : { waiting: { reason: 'ImagePullBackOff', message: 'absent' } };
  const conditions = ['Ready', 'ContainersReady'].map((type) => ({
    type,
    status: runs ? 'True' : 'False',
    ...sinceNow(),
  }));
  const containerStatuses = spec.containers.map(({ name, image }) => {
    return { name, image, imageID: '', restartCount: 0, ready: runs, started: runs, state };
  });
  const phase = runs ? 'Running' : 'Pending';
  await change(api, `${path}/status`, {
    status: { phase, podIP: nextAddress?.(), startTime: now(), conditions, containerStatuses },
  });
}

const now = (): string => new Date().toISOString().replace(/\.\d+Z$/, 'Z');
const sinceNow = () => ({ lastTransitionTime: now() });

async function change(api: KubeApi, path: string, value: object, type: PatchType = MERGE): Promise<void> {
  const query = { fieldManager: 'kubelet' };
  const { status, body } = await api.request({ method: 'PATCH', path, query, body: { type, value } });
  if (status >= 300) throw new Error(`${path}: ${JSON.stringify(body)}`);
}
