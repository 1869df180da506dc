import type { PodReport, PodSetReport } from '@idunn/authority';
import { MAIN } from '../names.ts';
import type {
  KubeCondition,
  KubeContainerState,
  KubeContainerStatus,
  KubeObject,
  KubePod,
  KubeSet,
} from '../objects.ts';

export const conditionOf = ({ status }: KubePod | KubeSet, type: string): KubeCondition | undefined =>
  status?.conditions?.find((condition) => condition.type === type);

export const containerOf = ({ status }: KubePod): KubeContainerStatus | undefined =>
  status?.containerStatuses?.find(({ name }) => name === MAIN);

export const isDeleted = ({ metadata }: KubeObject): boolean => metadata.deletionTimestamp !== undefined;

/** Whether all of the pod's containers have ended, and will not be restarted. */
export const hasEnded = ({ status }: KubePod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed';

export const isReady = (pod: KubePod): boolean => !isDeleted(pod) && conditionOf(pod, 'Ready')?.status === 'True';

/**
 * Whether the pod's node has gone silent. The control plane then clears only the condition `Ready`, whereas a living
 * kubelet would also clear `ContainersReady`.
 */
export function isOnLostNode(pod: KubePod): boolean {
  const ready = conditionOf(pod, 'Ready');
  const isCleared = ready?.status === 'False' && ready.reason !== 'ReadinessGatesNotReady';
  return isCleared && conditionOf(pod, 'ContainersReady')?.status === 'True';
}

export const lastEndOf = (pod: KubePod): KubeContainerState['terminated'] =>
  containerOf(pod)?.state?.terminated ?? containerOf(pod)?.lastState?.terminated;

const describeCause = (cause: Pick<KubeCondition, 'reason' | 'message'> | undefined): string =>
  [cause?.reason, cause?.message].filter(Boolean).join(': ');

/** The scheduler does not say which label a node lacks, so this names the image's architecture. */
function whyUnscheduled(pod: KubePod): string {
  const reason = describeCause(conditionOf(pod, 'PodScheduled')) || 'not scheduled yet';
  const architecture = pod.spec.nodeSelector?.['kubernetes.io/arch'];
  const isSelective = architecture !== undefined && reason.includes('node affinity/selector');
  return isSelective ? `${reason} Its image runs only on ${architecture} nodes` : reason;
}

/** Why a pod is not ready, in the words of the scheduler or the kubelet. */
export function reasonOf(pod: KubePod): string | null {
  if (isReady(pod)) return null;
  if (pod.spec.nodeName === undefined) return whyUnscheduled(pod);
  if (isOnLostNode(pod)) return `its node ${pod.spec.nodeName} does not answer`;
  if (pod.status?.reason !== undefined) return describeCause(pod.status);
  const { waiting, running } = containerOf(pod)?.state ?? {};
  const end = lastEndOf(pod);
  const currentState = running === undefined ? describeCause(waiting) : 'its probe does not pass';
  const lastExit = end && `it exited with code ${end.exitCode} (${describeCause(end)})`;
  return [lastExit, currentState].filter(Boolean).join('; ') || 'its node has not started it yet';
}

export const reportOf = (pod: KubePod): PodReport => ({
  name: pod.metadata.name,
  node: pod.spec.nodeName ?? null,
  ready: isReady(pod),
  restarts: containerOf(pod)?.restartCount ?? 0,
  reason: reasonOf(pod),
});

/** What keeps a new pod from starting: its program ended, its container cannot be made, or no node has room. */
export type StartObstacle = 'exit' | 'container' | 'room';

/** Why the API server refuses a set's pods. A full quota is a lack of room. */
export function obstacleOfSet({ reason }: Pick<PodSetReport, 'reason'>): StartObstacle | null {
  if (reason === undefined) return null;
  return reason.includes('exceeded quota') ? 'room' : 'container';
}

export function obstacleOf(pod: KubePod): StartObstacle | null {
  if (isReady(pod)) return null;
  if (lastEndOf(pod) !== undefined) return 'exit';
  if (/Err|BackOff|Invalid|Unavailable|Failed/.test(containerOf(pod)?.state?.waiting?.reason ?? '')) return 'container';
  return conditionOf(pod, 'PodScheduled')?.reason === 'Unschedulable' ? 'room' : null;
}
