import type { Evidence, Outcome } from '@idunn/kernel';

export interface PodReport {
  readonly name: string;
  /** `null` until the pod is scheduled. */
  readonly node: string | null;
  readonly ready: boolean;
  readonly restarts: number;
  /** Why the pod is not ready, in the words of the scheduler or the kubelet. */
  readonly reason: string | null;
}

export interface PodSetReport {
  /** The number of pods that the set asks for. */
  readonly wanted: number;
  /** The set's pods, without those that are being deleted. */
  readonly pods: readonly PodReport[];
  /** Why the set cannot create a pod, such as a quota. */
  readonly reason?: string;
  /** A node that does not answer, and has a pod of the activation that the cluster does not replace by itself. */
  readonly lost?: string;
}

/**
 * What a workload driver adds if one activation is a set of pods. It has `scale` and `pods`, or neither. The cluster
 * restarts and replaces the pods, so the engine starts a new activation only when the set is gone (K3).
 */
export interface PodPort<Handle> {
  /** Sets the count, and does not wait for the pods. Safe to repeat. */
  scale(handle: Handle, count: number): Promise<Outcome<'scaled'>>;
  /** `absent` if the activation has no set. A `pods-changed` event follows each change of the answer. */
  pods(target: string, activation: string): Promise<Evidence<PodSetReport>>;
  /** The activations with a pod that may still run. Unlike `running`, it counts companions and jobs. */
  podOwners?(target: string): Promise<Evidence<readonly { readonly activation: string }[]>>;
}
