import type { RolloutProgress } from '../operations/port.ts';
import type { KubeWorkload, WorkloadRef } from './workload.ts';

/** A rollout's state, according to the cluster's controller. */
export type RolloutStanding =
  | { readonly kind: 'ready' }
  | { readonly kind: 'going'; readonly progress: RolloutProgress }
  | { readonly kind: 'failed'; readonly because: string };

/**
 * A workload is rolled out when its controller has seen this generation, every wanted replica has the new template and
 * is available, and no old replica is left. A status from an older generation is ignored (I10).
 */
export function standingOf(ref: WorkloadRef, { metadata, spec, status }: KubeWorkload): RolloutStanding {
  const isDaemonSet = ref.kind === 'daemonset';
  const wanted = isDaemonSet ? status.desiredNumberScheduled : spec.replicas;
  const updated = isDaemonSet ? status.updatedNumberScheduled : status.updatedReplicas;
  const ready = isDaemonSet ? status.numberAvailable : availableOf(ref, status);
  const waitingFor = (waitingOn: string): RolloutStanding => ({
    kind: 'going',
    progress: { workload: `${ref.kind}/${ref.name}`, updated, ready, wanted, waitingOn },
  });
  if (status.observedGeneration < metadata.generation) return waitingFor('its controller to see the change');
  const obstacle = whyNeverRollsOut(ref, spec);
  if (obstacle !== null) return { kind: 'failed', because: obstacle };

  const specChangedAt = changedAt(metadata);
  const timeout = status.conditions.find(
    ({ type, reason, lastUpdateTime: reportedAt = '' }) =>
      type === 'Progressing' &&
      reason === 'ProgressDeadlineExceeded' &&
      (reportedAt === '' || reportedAt > specChangedAt),
  );
  if (timeout !== undefined) return { kind: 'failed', because: timeout.message || 'its progress deadline passed' };

  // A partition keeps that many replicas on the old template, so they need no update.
  const partition = spec.updateStrategy?.rollingUpdate?.partition ?? 0;
  if (updated < wanted - partition) return waitingFor(`${wanted - partition - updated} of ${wanted} to be updated`);
  if (!isDaemonSet && status.replicas > wanted) return waitingFor(`${status.replicas - wanted} of the old ones to end`);
  if (ready < wanted) return waitingFor(`${wanted - ready} of ${wanted} to become available`);
  const { currentRevision, updateRevision } = status;
  if (ref.kind === 'statefulset' && partition === 0 && wanted > 0 && currentRevision !== updateRevision) {
    return waitingFor(`revision ${updateRevision ?? 'unknown'} to become the current one`);
  }
  return { kind: 'ready' };
}

/**
 * The progress of a change of the replica count. Only the count matters, so a workload can be scaled even if it is
 * paused or has mixed releases.
 */
export function countStanding(
  wanted: number,
  ref: WorkloadRef,
  { metadata, spec, status }: KubeWorkload,
): RolloutStanding {
  const [ready, updated] = [availableOf(ref, status), status.updatedReplicas];
  const waitingFor = (waitingOn: string): RolloutStanding => ({
    kind: 'going',
    progress: { workload: `${ref.kind}/${ref.name}`, updated, ready, wanted, waitingOn },
  });
  if (spec.replicas !== wanted) return { kind: 'failed', because: `another writer set the count to ${spec.replicas}` };
  if (status.observedGeneration < metadata.generation) return waitingFor('its controller to see the change');
  if (status.replicas > wanted) return waitingFor(`${status.replicas - wanted} of ${status.replicas} to end`);
  return ready < wanted ? waitingFor(`${wanted - ready} of ${wanted} to become available`) : { kind: 'ready' };
}

/**
 * When any field manager last changed the spec, or an empty string. The caller ignores timeouts from before then,
 * because a controller keeps an old rollout's timeout condition until the next rollout makes progress.
 */
const changedAt = ({ managedFields }: KubeWorkload['metadata']): string =>
  managedFields
    .filter(({ subresource, fieldsV1 }) => subresource !== 'status' && 'f:spec' in fieldsV1)
    .reduce((latest, { time = '' }) => (time > latest ? time : latest), '');

const availableOf = (ref: WorkloadRef, status: KubeWorkload['status']): number =>
  ref.kind === 'statefulset' ? Math.min(status.readyReplicas, status.availableReplicas) : status.availableReplicas;

/** Why the cluster would never roll out this workload by itself, or `null`. */
function whyNeverRollsOut(ref: WorkloadRef, { paused, updateStrategy }: KubeWorkload['spec']): string | null {
  if (paused) return `the rollout of ${ref.kind}/${ref.name} is paused`;
  if (updateStrategy?.type === 'OnDelete') return `${ref.kind}/${ref.name} is updated only when its pods are deleted`;
  return null;
}
