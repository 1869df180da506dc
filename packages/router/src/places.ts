import type { RouteContract } from '@idunn/config';
import { type Outcome, type Refusal, refusal } from '@idunn/kernel';
import { clashes, placesOf } from './model/place.ts';
import type { ListenerSurroundings } from './proxy/http-listener.ts';
import { Listeners } from './proxy/listeners.ts';
import type { LiveRoute } from './proxy/route.ts';
import type { RouteSurroundings } from './proxy/route-surroundings.ts';
import type { Inheritance } from './succession/inheritance.ts';
import { Certificates } from './tls/certificates.ts';

export interface PlaceSurroundings
  extends Pick<RouteSurroundings, 'clock' | 'timers' | 'log'>,
    Pick<ListenerSurroundings, 'admitRouter'> {
  /** The directory of the router's state. */
  readonly state: string;
  readonly inheritance: Inheritance;
  /** The routes of this machine and of its region. */
  readonly routes: () => readonly LiveRoute[];
  readonly certificatesChanged: () => void;
}

const REBIND_MS = 1_000;

/** Holds the addresses and certificates that routes need, each for as long as a route needs it. */
export class Places {
  readonly certificates: Certificates;
  readonly listeners: Listeners;
  /** Served routes whose address another process has held since a restart. */
  readonly unbound = new Map<LiveRoute, Refusal>();
  /** The contracts that routes are about to get. Their certificates already count as in use, and so are kept. */
  readonly coming = new Set<RouteContract>();
  readonly #surroundings: PlaceSurroundings;

  constructor(surroundings: PlaceSurroundings) {
    this.#surroundings = surroundings;
    this.certificates = new Certificates(surroundings.state, surroundings, (what) => {
      if (what === 'served') this.listeners.refresh();
      surroundings.certificatesChanged();
    });
    this.listeners = new Listeners(this.certificates, surroundings, surroundings.inheritance, surroundings.admitRouter);
  }

  async resumeCertificates({ served, staged }: LiveRoute): Promise<void> {
    for (const snapshot of [served, staged]) {
      if (snapshot !== null) await this.certificates.resume(snapshot.contract);
    }
  }

  /** An address that is in use keeps only its own route down (F26). Binding is retried until it is free. */
  async rebind(route: LiveRoute): Promise<void> {
    const { staged, served } = route;
    await this.resumeCertificates(route);
    const [bound, boundToCome] = await Promise.all([
      this.bind(served?.contract ?? null, route),
      this.bind(staged?.contract ?? null, route),
    ]);
    if (!boundToCome.ok) route.staged = null;
    if (served === null) return;
    if (bound.ok) {
      this.unbound.delete(route);
      return;
    }
    const { log, timers } = this.#surroundings;
    if (!this.unbound.has(route)) log.write(bound.refusal.code, { reason: bound.refusal.reason });
    this.unbound.set(route, bound.refusal);
    timers.after(REBIND_MS, () => void this.rebind(route));
  }

  /**
   * Also binds the routes that wait for the same address. Otherwise a shorter prefix would get their requests
   * meanwhile.
   */
  bind(contract: RouteContract | null, route: LiveRoute): Promise<Outcome<'bound'>> {
    const places = placesOf(contract);
    const bound = this.listeners.bind(places, route);
    for (const waiting of this.unbound.keys()) {
      if (waiting === route) continue;
      const shared = placesOf(waiting.served?.contract ?? null).filter((own) =>
        places.some(({ text }) => text === own.text),
      );
      void this.listeners.bind(shared, waiting);
    }
    return bound;
  }

  /** Returns a refusal if another target's route conflicts with one of this contract's addresses. */
  taken(contract: RouteContract, target: string): Refusal | null {
    const wanted = placesOf(contract);
    for (const route of this.#surroundings.routes()) {
      if (route.target === target) continue;
      const clash = route.contracts.flatMap(placesOf).find((place) => wanted.some((own) => clashes(own, place)));
      if (clash === undefined) continue;
      const whose = route.edge?.contract?.inRegion === true ? ', of the region' : '';
      const holder = `route ${route.name} (target ${route.target}${whose})`;
      return refusal('route-listener-unavailable', `${clash.text} of route ${contract.name} is that of ${holder}.`);
    }
    return null;
  }

  closeUnused(route: LiveRoute): void {
    this.listeners.closeAllBut(route, route.contracts.flatMap(placesOf));
    this.certificates.keep([...this.#surroundings.routes().flatMap(({ contracts }) => contracts), ...this.coming]);
  }
}
