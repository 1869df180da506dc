import type { LaunchRequest, PodSetReport } from '@idunn/authority';
import type { Process } from '../../world/process.ts';
import { say } from '../../world/send-presence.ts';
import type { World } from '../../world/world.ts';

const NODES = ['a', 'b', 'c'] as const;

/** One process of the simulated world stands for all pods of a set. It runs and writes while any of them does. */
export interface SimulatedSet {
  readonly process: Process;
  readonly leastReady: number;
  /** A StatefulSet, whose pod is not replaced while it may run. */
  readonly isSingle: boolean;
  wanted: number;
  /** The node of each pod. A lost node keeps its pods. */
  nodes: string[];
  deleted: { readonly by: 'idunn' | 'person'; readonly wasSelected: boolean } | null;
  /** An earlier set was still there, with no pod that only Idunn can replace, and no command was running. */
  readonly wasUnasked: boolean;
}

/** The controllers and nodes of a cluster. They work whether or not an engine runs. */
export class SimulatedCluster {
  readonly sets = new Map<string, SimulatedSet>();
  readonly #world: World;
  readonly #lost = new Set<string>();
  #room = Number.POSITIVE_INFINITY;
  isCommanded = false;
  changed: (set: SimulatedSet) => void = () => undefined;

  constructor(world: World) {
    this.#world = world;
  }

  get existing(): readonly SimulatedSet[] {
    return [...this.sets.values()].filter(({ deleted }) => deleted === null);
  }

  get selected(): SimulatedSet | undefined {
    return this.sets.get(this.#world.route('app')?.members[0]?.activation ?? '');
  }

  create(process: Process, { replicas = 1, leastReady = replicas }: LaunchRequest, isSingle: boolean): void {
    const wasUnasked = !this.isCommanded && this.existing.some((set) => this.report(set).lost === undefined);
    process.paused = true;
    this.sets.set(process.id, {
      process,
      leastReady,
      isSingle,
      wanted: replicas,
      nodes: [],
      deleted: null,
      wasUnasked,
    });
    this.#reconcile();
  }

  delete(set: SimulatedSet, by: 'idunn' | 'person'): void {
    if (set.deleted !== null) return;
    set.deleted = { by, wasSelected: set === this.selected };
    this.scale(set, 0);
  }

  scale(set: SimulatedSet, count: number): void {
    set.wanted = set.deleted === null ? count : 0;
    this.#reconcile();
  }

  /** The first pod of a set, and its companion, run on this node unless it is lost. */
  loseNode(): void {
    this.#lost.add(NODES[0]);
    this.#reconcile();
  }

  /** How many pods fit on the nodes that answer. */
  limitRoom(pods: number): void {
    this.#room = pods;
    this.#reconcile();
  }

  heal(): void {
    this.#lost.clear();
    this.limitRoom(Number.POSITIVE_INFINITY);
  }

  /** Every pod of the set fails its probe, or passes it again. */
  probe(set: SimulatedSet, state: 'active' | 'degraded' | 'failed'): void {
    say(this.#world, set.process, state);
    this.changed(set);
  }

  report(set: SimulatedSet): PodSetReport {
    const { process, wanted, isSingle } = set;
    const nodes = this.#answering(set);
    const pods = Array.from({ length: wanted }, (_, index) => {
      const node = nodes[index] ?? null;
      const isFailing = process.state === 'failed' || process.state === 'degraded';
      const reason = node === null ? 'No node has room.' : isFailing ? 'Its probe fails.' : null;
      return { name: `${process.id}-${index}`, node, ready: reason === null, restarts: 0, reason };
    });
    const lost = set.nodes.find((node) => this.#lost.has(node));
    return { wanted, pods, ...(lost && (isSingle || (process.stateful && process.child)) && { lost }) };
  }

  #answering({ nodes }: SimulatedSet): string[] {
    return nodes.filter((node) => !this.#lost.has(node));
  }

  #reconcile(): void {
    const all = [...this.sets.values()].filter(({ process }) => process.isTreeAlive);
    const up = NODES.filter((node) => !this.#lost.has(node));
    for (const set of all) {
      set.nodes = [...this.#answering(set).slice(0, set.wanted), ...set.nodes.filter((node) => this.#lost.has(node))];
    }
    for (const set of all) {
      const { process, nodes } = set;
      const free = this.#room - all.flatMap((one) => this.#answering(one)).length;
      const missing = set.wanted - (set.isSingle ? nodes : this.#answering(set)).length;
      for (let left = Math.min(free, missing); left > 0; left -= 1) nodes.push(up[nodes.length % up.length] ?? '');
      if (set.deleted !== null && nodes.length === 0) {
        this.#world.end(process, true);
        this.#world.empty(process);
      } else if (this.#answering(set).length >= set.leastReady) {
        process.paused = false;
        for (const action of process.inbox.splice(0)) action();
      }
      this.changed(set);
    }
  }
}
