import { isDeepStrictEqual } from 'node:util';
import { websitesOf } from '@idunn/config/model/websites';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { LiveRoute } from '../proxy/route.ts';
import type { RouteSurroundings } from '../proxy/route-surroundings.ts';
import type { Inheritance } from '../succession/inheritance.ts';
import { challengeSchema, type PendingChallenge } from '../tls/acme.ts';
import { privateAddress } from './address.ts';
import { PeerRouter } from './peer-router.ts';
import { RegionPort } from './region-port.ts';
import { RegionRoute, type RouteContext } from './region-route.ts';
import {
  type EdgeOrder,
  type News,
  newsSchema,
  REGION_SCHEMA,
  type RegionPeer,
  type RegionReport,
  type RegionState,
  type RouterIdentity,
  type StampHeard,
  type TableEntry,
  type TrafficProblem,
  type Whereabouts,
} from './schema.ts';
import {
  decideHeard,
  decideRemoved,
  decideSet,
  decideSiteHeard,
  decideWay,
  type Self,
  whereaboutsOf,
} from './table.ts';
import { type PeerReply, PeerWire } from './wire.ts';

export interface RegionContext extends RouteContext, Pick<RouteSurroundings, 'clock'> {
  readonly own: ReadonlyMap<string, LiveRoute>;
  readonly inheritance: Inheritance;
  readonly runtime?: string;
  readonly emit: (heard: StampHeard) => void;
}

/** The router as a member of a region: its table of homes, the routes that follow it, and the other routers. */
export class RouterRegion {
  port: RegionPort | null = null;
  readonly #context: RegionContext;
  readonly #changed: () => void;
  readonly #entries = new Map<string, TableEntry>();
  readonly #routes = new Map<string, RegionRoute>();
  readonly #routers = new Map<string, PeerRouter>();
  readonly #challenges = new Map<string, Promise<PendingChallenge | null>>();
  #identity: RouterIdentity;
  #wire: PeerWire;
  #peers: readonly RegionPeer[];

  /** Requests follow the table at once, but nothing listens before `join`. `changed` is called when `state` changes. */
  constructor(context: RegionContext, state: RegionState, changed: () => void) {
    this.#context = context;
    this.#changed = changed;
    this.#identity = state.identity;
    this.#wire = new PeerWire(state.identity.key, context.timers);
    this.#peers = state.peers;
    for (const entry of state.entries) this.#enter(entry);
    context.places.certificates.challenges.homes.push((name) => this.#challengeFromHome(name));
  }

  get state(): RegionState {
    return {
      schema: REGION_SCHEMA,
      identity: this.#identity,
      peers: this.#peers,
      entries: [...this.#entries.values()],
    };
  }

  get routes(): readonly LiveRoute[] {
    return [...this.#routes.values()].map(({ route }) => route);
  }

  /** Listens for the other routers, and for the clients of every route. */
  async join(identity: RouterIdentity = this.#identity): Promise<Outcome<'joined'>> {
    const address = privateAddress(identity.address);
    if (!address.ok) return address;
    if (!isDeepStrictEqual(identity, this.#identity)) {
      void this.port?.close('after-answer');
      this.port = null;
      this.#identity = identity;
      this.#wire = new PeerWire(identity.key, this.#context.timers);
      this.#changed();
    }
    const isNew = this.port === null;
    const port = (this.port ??= new RegionPort(address.value, this.#wire, {
      ...this.#context,
      hear: (services) => this.#hear(services),
      hearSites: (news) => this.#hearSites(news),
      news: () => this.#news(),
      routeOf: (service) => this.#routes.get(service)?.route,
      challengeOf: (name) => this.#context.places.certificates.challenges.pending(name),
    }));
    for (const peer of this.#peers) this.#routerAt(peer.address).exchange();
    await Promise.all([isNew ? port.listen() : null, this.review()]);
    return port.problem === null ? ok('joined') : refused(port.problem);
  }

  /**
   * Call this when a route of this machine was added or removed. Omit `service` if any route or a certificate may have
   * changed.
   */
  async review(service?: string): Promise<void> {
    const entries = [...this.#entries.values()].filter((entry) => service === undefined || entry.service === service);
    for (const entry of entries) this.#enter(entry);
    await Promise.all(entries.flatMap((entry) => this.#routes.get(entry.service)?.listen() ?? []));
  }

  /** A peer with a public address is refused, but the other peers are still set. */
  setPeers(peers: readonly RegionPeer[]): Outcome<'set'> {
    const others = peers.filter(({ member, address }) => member !== this.#self.member && privateAddress(address).ok);
    if (!isDeepStrictEqual(others, this.#peers)) this.#changed();
    this.#peers = others;
    for (const { address } of others) this.#routerAt(address);
    return peers.map(({ address }) => privateAddress(address)).find((address) => !address.ok) ?? ok('set');
  }

  async setEdge(order: EdgeOrder): Promise<Outcome<'set'>> {
    const address = order.home === null ? null : privateAddress(order.home.address);
    if (address?.ok === false) return address;
    if (this.#change(decideSet(this.#entries.get(order.service), order, this.#self))) {
      for (const router of this.#routers.values()) router.exchange();
    }
    await this.#routes.get(order.service)?.listen();
    return ok('set');
  }

  removeEdge(service: string): Outcome<'removed'> {
    const entry = this.#entries.get(service);
    if (entry !== undefined) this.#change(decideRemoved(entry));
    return ok('removed');
  }

  async ask(address: string): Promise<Outcome<News | { readonly because: string }>> {
    const checked = privateAddress(address);
    if (!checked.ok) return checked;
    const reply = await this.#exchange(address);
    return ok('said' in reply ? reply.said : { because: `the router at ${address} gave no answer: ${reply.because}` });
  }

  report(): RegionReport {
    const unserved = [[null, this.port] as const, ...this.#routes].flatMap(([service, part]) => {
      const problem = part?.problem ?? null;
      return problem === null ? [] : [{ service, refusal: problem }];
    });
    // Ignore a name clash on the service's home, where it only means that the service is entering or leaving the
    // region.
    const nameClashes = [...this.#entries.values()].filter(
      ({ service, state, home }) => state === 'set' && home?.member !== this.#self.member && this.#isLocal(service),
    );
    return {
      stamps: Object.fromEntries(this.#news().services.map(({ service, stamp }) => [service, stamp])),
      problems: [...unserved, ...nameClashes.map(nameTaken)],
    };
  }

  /** Warns forwarded requests and streams that the router is about to stop, or cuts them. */
  tell(what: 'notice' | 'cut'): void {
    for (const router of this.#routers.values()) for (const open of Array.from(router.open)) open[what]();
    if (what === 'cut') this.port?.cut();
  }

  leave(): void {
    void this.port?.close('after-answer');
    for (const route of this.#routes.values()) route.end();
    this.#routes.clear();
    this.#entries.clear();
    this.#peers = [];
    this.port = null;
  }

  get #self(): Self {
    return { member: this.#identity.member, run: this.#context.clock.bootId };
  }

  #news(): News {
    const entries = [...this.#entries.values()].filter(({ state }) => state !== 'removed');
    const self = this.#self;
    const sites = entries.flatMap(({ service, site }) => (site?.run === self.run ? [[service, site.release]] : []));
    return { ...self, services: entries.map((entry) => whereaboutsOf(entry, self)), sites: Object.fromEntries(sites) };
  }

  #hearSites(news: News): void {
    for (const entry of this.#entries.values()) if (entry.site) this.#change(decideSiteHeard(entry, news));
  }

  #hear(services: readonly Whereabouts[]): void {
    for (const heard of services) {
      const entry = decideHeard(this.#entries.get(heard.service), heard);
      if (entry === null || (heard.home !== null && !privateAddress(heard.home.address).ok)) continue;
      const { service, stamp } = entry;
      this.#change(entry);
      this.#context.log.write('stamp-heard', { service, stamp, home: heard.home?.member ?? null });
      this.#context.emit({ kind: 'heard', service, stamp });
    }
  }

  #change(entry: TableEntry): boolean {
    if (isDeepStrictEqual(entry, this.#entries.get(entry.service))) return false;
    this.#enter(entry);
    this.#changed();
    return true;
  }

  #enter(entry: TableEntry): void {
    const { service } = entry;
    const existing = this.#routes.get(service);
    this.#entries.set(service, entry);
    if (entry.state !== 'set' || this.#isLocal(service)) {
      this.#routes.delete(service);
      return existing?.end();
    }
    const route = existing ?? new RegionRoute(service, this.#context, (address) => this.#routerAt(address));
    this.#routes.set(service, route);
    route.follow(entry, this.#self);
  }

  /** Whether this machine serves a target with that name outside the region. Such a target keeps its own route (F9). */
  #isLocal(service: string): boolean {
    return [...this.#context.own.values()].some(
      ({ target, served }) => target === service && served !== null && served.contract.inRegion !== true,
    );
  }

  async #exchange(address: string): Promise<PeerReply<News>> {
    const reply = await this.#wire.ask(address, { kind: 'stamps', news: this.#news() }, newsSchema);
    if (!('said' in reply) || this.port === null) return reply;
    this.#hear(reply.said.services);
    this.#hearSites(reply.said);
    return reply;
  }

  #homeOf(entry: TableEntry): string | null {
    const way = decideWay(entry, this.#self);
    return entry.state === 'set' && way.kind === 'onward' ? way.address : null;
  }

  #routerAt(address: string): PeerRouter {
    const router =
      this.#routers.get(address) ??
      new PeerRouter(address, {
        ...this.#context,
        dial: (to, opening) => this.#wire.dial(to, opening),
        exchange: (to) => this.#exchange(to),
        isWanted: (to) =>
          this.#peers.some((peer) => peer.address === to) ||
          [...this.#entries.values()].some((entry) => this.#homeOf(entry) === to),
        forget: (to) => this.#routers.delete(to),
      });
    this.#routers.set(address, router);
    return router;
  }

  /** Anyone can request a challenge, so concurrent requests share one query to the home. */
  #challengeFromHome(name: string): Promise<PendingChallenge | null> | null {
    const [home] = [...this.#entries.values()].flatMap((entry) =>
      websitesOf(entry.contract).some(({ tls, names }) => tls?.acme === true && names.includes(name))
        ? (this.#homeOf(entry) ?? [])
        : [],
    );
    if (home === undefined) return null;
    const query =
      this.#challenges.get(name) ??
      this.#wire.ask(home, { kind: 'challenge', name }, challengeSchema.nullable()).then((reply) => {
        this.#challenges.delete(name);
        return 'said' in reply ? reply.said : null;
      });
    this.#challenges.set(name, query);
    return query;
  }
}

function nameTaken({ service }: TableEntry): TrafficProblem {
  const reason = `This machine has a ${service} of its own, so it does not pass on requests for that of the region.`;
  return { service, refusal: refusal('service-name-taken', reason) };
}
