import type { WorkloadEvent } from '@idunn/authority';
import type { Cluster } from '../connection/cluster.ts';
import { labelOf } from '../names.ts';
import { changeOf, podsOf, type SetHandle, setOf, setReportOf } from './read.ts';

/** Turns the changes of watched sets and their pods into the engine's events. */
export class SetEvents {
  readonly #cluster: Cluster;
  readonly #watched = new Map<string, { readonly handle: SetHandle; told: string }>();
  readonly #listeners: ((event: WorkloadEvent) => void)[] = [];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    cluster.onChange((_kind, object) => this.#look(labelOf(object, 'activation')));
    cluster.onStanding(() => {
      for (const activation of this.#watched.keys()) this.#look(activation);
    });
  }

  subscribe(listener: (event: WorkloadEvent) => void): void {
    this.#listeners.push(listener);
  }

  watch(handle: SetHandle): void {
    if (this.#watched.has(handle.activation)) return;
    this.#watched.set(handle.activation, { handle, told: '' });
    queueMicrotask(() => this.#look(handle.activation));
  }

  close(): void {
    this.#watched.clear();
  }

  #look(activation: string): void {
    const [cluster, watched] = [this.#cluster, this.#watched.get(activation)];
    if (watched === undefined || !cluster.isAttached) return;
    const { handle } = watched;
    const set = setOf(cluster, handle);
    if (set?.metadata.uid !== handle.identity.instance) {
      this.#watched.delete(activation);
      return this.#tell('died', handle);
    }
    const now = JSON.stringify([setReportOf(cluster, handle), changeOf(set, podsOf(cluster, handle))]);
    if (now === watched.told) return;
    watched.told = now;
    this.#tell('pods-changed', handle);
  }

  #tell(kind: WorkloadEvent['kind'], { target, activation }: SetHandle): void {
    for (const listener of this.#listeners) listener({ kind, target, activation });
  }
}
