import { isDeepStrictEqual } from 'node:util';
import type { RouteContract } from '@idunn/config';
import { websitesOf } from '@idunn/config/model/websites';
import type { Turns } from '@idunn/kernel';
import { type Refusal, refusal } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import { placesOf } from '../model/place.ts';
import type { Places } from '../places.ts';
import type { LiveRoute } from '../proxy/route.ts';
import type { RouteEdge } from '../proxy/route-edge.ts';
import type { RouteSurroundings } from '../proxy/route-surroundings.ts';
import { Onward } from './onward.ts';
import type { PeerRouter } from './peer-router.ts';
import type { TableEntry } from './schema.ts';
import { decideWay, type Self, servesSite, whereaboutsOf } from './table.ts';

export interface RouteContext extends Pick<RouteSurroundings, 'timers' | 'log'> {
  readonly places: Places;
  readonly turns: Turns;
  /** The routes that this machine's own deployments have staged. */
  readonly own: { values(): Iterable<LiveRoute> };
  readonly newRoute: (name: string, target: string) => LiveRoute;
}

/**
 * The route on this machine for one service of the region. If the machine has its own deployment of the service, that
 * route is reused, so that its queued requests go on to the new home.
 */
export class RegionRoute {
  route: LiveRoute;
  readonly #context: RouteContext;
  readonly #peerAt: (address: string) => PeerRouter;
  #wanted: RouteContract | null = null;
  /** The last of the wanted contracts that could be served here. */
  #contract: RouteContract | null = null;
  #way: Omit<RouteEdge, 'contract'> = { home: 'nobody', moving: false };
  #onward: { readonly id: string; readonly ways: readonly Onward[] } | null = null;
  #refusal: Refusal | null = null;
  #withdrawRetry: (() => void) | null = null;
  #ended = false;

  constructor(service: string, context: RouteContext, peerAt: (address: string) => PeerRouter) {
    this.#context = context;
    this.#peerAt = peerAt;
    this.route = context.newRoute(service, service);
  }

  /** Why the route is not served here as the service's package specifies. */
  get problem(): Refusal | null {
    if (this.#refusal !== null || this.#contract === null) return this.#refusal;
    const lacking = this.#context.places.certificates
      .states(this.#contract)
      .find((certificate) => certificate.expiresAtMs === null);
    if (lacking === undefined) return null;
    return refusal('route-certificate-awaited', `This machine has no certificate for ${lacking.names.join(', ')} yet.`);
  }

  /** Routes requests according to this entry from now on. `listen` applies its contract. */
  follow(entry: TableEntry, self: Self): void {
    const previousRoute = this.route;
    this.#wanted = entry.contract;
    this.route = this.#choose();
    if (previousRoute !== this.route) this.#contract = null;

    const isSite = servesSite(entry, self);
    const way = isSite ? ({ kind: 'here' } as const) : decideWay(entry, self);
    const to = whereaboutsOf(entry, self);
    // Keep the forwarding to the home only while its stamp, its address and the local route are unchanged.
    const id = way.kind === 'onward' && previousRoute === this.route ? `${entry.stamp} ${way.address}` : null;
    if (this.#onward?.id !== id) this.#retire();
    if (way.kind === 'onward' && this.#onward === null) {
      const peer = this.#peerAt(way.address);
      const ways = Array.from({ length: LIMITS.passes }, (_, behind) => new Onward(peer, to, behind + 1, this.route));
      this.#onward = { id: `${entry.stamp} ${way.address}`, ways };
    }

    this.#way = { home: this.#onward?.ways ?? (way.kind === 'here' ? 'here' : 'nobody'), moving: to.moving, isSite };
    this.#serve(this.#contract);
    if (previousRoute !== this.route) this.#releaseRoute(previousRoute);
  }

  /** Never fails. A contract that cannot be served becomes a `problem`, and is retried. */
  listen(retryMs: number = LIMITS.edgeRetryMs.first): Promise<void> {
    const { turns, places, log, timers } = this.#context;
    const { route } = this;
    return turns.take(route.name, async () => {
      const wanted = this.#wanted;
      if (this.#ended || route !== this.route) return;
      if (this.#refusal === null && isDeepStrictEqual(wanted, this.#contract)) return;
      if (wanted !== null) places.coming.add(wanted);
      const refused = await this.#admit(wanted, route);
      if (wanted !== null) places.coming.delete(wanted);
      places.closeUnused(route);
      if (refused !== null && refused.reason !== this.#refusal?.reason) {
        log.write(refused.code, { service: route.target, reason: refused.reason });
      }
      this.#refusal = refused;
      this.#withdrawRetry?.();
      const retry = (): void => void this.listen(Math.min(2 * retryMs, LIMITS.edgeRetryMs.longest));
      if (refused !== null) this.#withdrawRetry = timers.after(retryMs, retry);
    });
  }

  end(): void {
    this.#ended = true;
    this.#retire();
    this.#releaseRoute(this.route);
  }

  /**
   * Loads a contract's certificates and binds its addresses. A route does not listen without its certificate, because a
   * shared listener might use this route's certificate as its default.
   */
  async #admit(wanted: RouteContract | null, route: LiveRoute): Promise<Refusal | null> {
    const { places } = this.#context;
    const previousContract = this.#contract;
    const isCurrent = (): boolean => !this.#ended && route === this.route;
    if (wanted !== null) {
      await places.certificates.resume(wanted);
      const hasAllCertificates = places.certificates.states(wanted).every(({ expiresAtMs }) => expiresAtMs !== null);
      const hasFiles = websitesOf(wanted).some(({ tls }) => tls !== null && tls.acme !== true);
      const usable = hasAllCertificates || !hasFiles ? null : await places.certificates.admit(wanted);
      const refused = usable?.ok === false ? usable.refusal : places.taken(wanted, route.target);
      if (refused !== null || !isCurrent()) return refused;
    }
    // Serve before binding, because an inherited socket has clients immediately.
    if (previousContract === null) this.#serve(wanted);
    const bound = await places.bind(wanted, route);
    if (!isCurrent()) return null;
    this.#serve(bound.ok ? wanted : previousContract);
    return bound.ok ? null : bound.refusal;
  }

  #serve(contract: RouteContract | null): void {
    const { route } = this;
    const inForce = route.contract;
    this.#contract = contract;
    route.edge = { ...this.#way, contract };
    if (route.contract !== inForce) this.#context.places.listeners.turn(placesOf(route.contract));
  }

  #choose(): LiveRoute {
    const { own, newRoute } = this.#context;
    const { name, target } = this.route;
    const deployed = [...own.values()].filter((route) => route.target === target);
    const chosen = deployed.find(({ served }) => served !== null) ?? deployed[0];
    if (chosen !== undefined) return chosen;
    return this.#wanted === null || this.#wanted.name === name ? this.route : newRoute(this.#wanted.name, target);
  }

  #retire(): void {
    for (const way of this.#onward?.ways ?? []) way.retire();
    this.#onward = null;
  }

  #releaseRoute(route: LiveRoute): void {
    const { turns, places } = this.#context;
    if (route.edge === null) return;
    route.edge = null;
    places.listeners.turn(placesOf(route.contract));
    void turns.take(route.name, () => Promise.resolve(places.closeUnused(route)));
  }
}
