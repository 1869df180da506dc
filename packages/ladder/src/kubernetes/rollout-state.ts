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
  const daemon = ref.kind === 'daemonset';
  const wanted = daemon ? status.desiredNumberScheduled : spec.replicas;
  const updated = daemon ? status.updatedNumberScheduled : status.updatedReplicas;
  const ready = daemon ? status.numberAvailable : availableOf(ref, status);
  const going = (waitingOn: string): RolloutStanding => ({
    kind: 'going',
    progress: { workload: `${ref.kind}/${ref.name}`, updated, ready, wanted, waitingOn },
  });
  if (status.observedGeneration < metadata.generation) return going('its controller to see the change');
  const barred = whatBars(ref, spec);
  if (barred !== null) return { kind: 'failed', because: barred };
  const changed = changedAt(metadata);
  const late = status.conditions.find(
    ({ type, reason, lastUpdateTime: said = '' }) =>
      type === 'Progressing' && reason === 'ProgressDeadlineExceeded' && (said === '' || said > changed),
  );
  if (late !== undefined) return { kind: 'failed', because: late.message || 'its progress deadline passed' };
  const partition = spec.updateStrategy?.rollingUpdate?.partition ?? 0;
  if (updated < wanted - partition) return going(`${wanted - partition - updated} of ${wanted} to be updated`);
  if (!daemon && status.replicas > wanted) return going(`${status.replicas - wanted} of the old ones to end`);
  if (ready < wanted) return going(`${wanted - ready} of ${wanted} to become available`);
  const { currentRevision, updateRevision } = status;
  if (ref.kind === 'statefulset' && partition === 0 && wanted > 0 && currentRevision !== updateRevision) {
    return going(`revision ${updateRevision ?? 'unknown'} to become the current one`);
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
  const going = (waitingOn: string): RolloutStanding => ({
    kind: 'going',
    progress: { workload: `${ref.kind}/${ref.name}`, updated, ready, wanted, waitingOn },
  });
  if (spec.replicas !== wanted) return { kind: 'failed', because: `another writer set the count to ${spec.replicas}` };
  if (status.observedGeneration < metadata.generation) return going('its controller to see the change');
  if (status.replicas > wanted) return going(`${status.replicas - wanted} of ${status.replicas} to end`);
  return ready < wanted ? going(`${wanted - ready} of ${wanted} to become available`) : { kind: 'ready' };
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
function whatBars(ref: WorkloadRef, { paused, updateStrategy }: KubeWorkload['spec']): string | null {
  if (paused) return `the rollout of ${ref.kind}/${ref.name} is paused`;
  if (updateStrategy?.type === 'OnDelete') return `${ref.kind}/${ref.name} is updated only when its pods are deleted`;
  return null;
}
