import type { Edge, Run } from '@idunn/region';

/** A machine as routers see it. */
interface Host {
  readonly name: string;
  readonly address: string;
  readonly run: Run;
  readonly isOn: boolean;
  readonly isPaused: boolean;
  readonly faults: { readonly 'no-peers': number };
  readonly programs: ReadonlyMap<string, { readonly isReady: boolean }>;
  readonly router: SimulatedRouter;
  readonly world: { readonly machines: readonly Host[] };
  write(service: string): void;
}

/** The most times that a request is forwarded: to the home that the first router knows, and once more from there. */
const FORWARDS_LIMIT = 2;

/** One machine's router for one boot. */
export class SimulatedRouter {
  readonly edges = new Map<string, Edge>();
  /** The highest stamp of each service, from its edge or from another router. */
  readonly stamps = new Map<string, number>();
  peers: readonly string[] = [];
  /** Tells the daemon that a peer has reported a higher stamp. */
  onHeard: (heard: { readonly service: string; readonly stamp: number }) => void = () => {};
  readonly #machine: Host;

  constructor(machine: Host) {
    this.#machine = machine;
  }

  setEdge(edge: Edge): void {
    if (edge.stamp < (this.stamps.get(edge.service) ?? 0)) return;
    this.edges.set(edge.service, edge);
    this.stamps.set(edge.service, edge.stamp);
  }

  /** The machine at `address`, if this one can talk to it now. */
  reach(address: string): Host | null {
    const from = this.#machine;
    const to = from.world.machines.find((machine) => machine.address === address);
    const isLinked = (end: Host): boolean => end.isOn && !end.isPaused && end.faults['no-peers'] === 0;
    return to !== undefined && isLinked(from) && isLinked(to) ? to : null;
  }

  /** Asks each peer for its stamps. */
  exchange(): void {
    for (const address of this.peers) {
      for (const [service, stamp] of this.reach(address)?.router.stamps ?? []) {
        if (stamp <= (this.stamps.get(service) ?? 0)) continue;
        this.stamps.set(service, stamp);
        this.onHeard({ service, stamp });
      }
    }
  }

  /** A client's write. Returns how many times it was forwarded, or `null` if no program took it. */
  request(service: string, forwards = 0): number | null {
    const machine = this.#machine;
    if (!machine.isOn || machine.isPaused) return null;
    const home = this.edges.get(service)?.home;
    if (home !== undefined && home !== null && home.member !== machine.name) {
      return forwards < FORWARDS_LIMIT
        ? (this.reach(home.address)?.router.request(service, forwards + 1) ?? null)
        : null;
    }
    if (machine.programs.get(service)?.isReady !== true) return null;
    machine.write(service);
    return forwards;
  }
}
