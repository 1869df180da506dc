import { isDeepStrictEqual } from 'node:util';
import type { RouteContract } from '@idunn/config';
import { acmeNamesOf } from '@idunn/config/model/websites';
import type { Refusal } from '@idunn/kernel';
import { addressText } from '../model/place.ts';
import type { LiveRoute } from '../proxy/route.ts';
import type { ClientSide } from '../proxy/sides.ts';
import { PeerRouter } from '../region/peer-router.ts';
import type { RegionContext } from '../region/region.ts';
import { RegionPort } from '../region/region-port.ts';
import { RegionRoute } from '../region/region-route.ts';
import { type News, newsSchema, type TableEntry } from '../region/schema.ts';
import { type PeerReply, PeerWire } from '../region/wire.ts';
import { challengeSchema, type PendingChallenge } from '../tls/acme.ts';
import { enter, letIn } from './entrance.ts';
import type { ForwardingAsk, Reached, RouterEntrance, StoredForwarding } from './schema.ts';

export interface ForwardingContext extends RegionContext {
  /** Every route of the router, whoever has made it. */
  readonly routes: () => readonly LiveRoute[];
}

/** Outside a region, routers have no names and exchange no stamps. They only see that the other one answers. */
const SELF = { member: 'here', run: 'always' } as const;
const NO_NEWS: News = { ...SELF, services: [] };

type Way = Readonly<{ key: string; entrance: RouterEntrance }>;

const wireTo = ({ timers }: RegionContext, target: string, { key, entrance }: Way): PeerWire =>
  new PeerWire(key, timers, () => ({ socket: enter(entrance, target) }));

const greet = (wire: PeerWire): Promise<PeerReply<News>> => wire.ask('', { kind: 'stamps', news: NO_NEWS }, newsSchema);

/** Tries all entrances at once, and prefers the earlier ones. */
export async function reach(
  context: RegionContext,
  { target, key, entrances }: ForwardingAsk<'forward-reach'>,
): Promise<Reached> {
  const replies = entrances.map((entrance) => ({ entrance, reply: greet(wireTo(context, target, { key, entrance })) }));
  const failures: string[] = [];
  for (const { entrance, reply } of replies) {
    const settled = await reply;
    if ('said' in settled) return { entrance };
    failures.push(`${addressText(entrance)}: ${settled.because}`);
  }
  return { failures };
}

/** Carries out the forwarding of one service, with the region's routes, port and wire. */
export class ForwardedTarget {
  readonly #context: ForwardingContext;
  readonly #routes = new Map<string, RegionRoute>();
  readonly #challenges = new Map<string, Promise<PendingChallenge | null>>();
  #forwarding: StoredForwarding;
  #incoming: { readonly key: string; readonly port: RegionPort } | null = null;
  #outgoing: { readonly way: Way; readonly wire: PeerWire; readonly peer: PeerRouter } | null = null;
  /** Rises with each new way, so that the routes give up their connections to the earlier one. */
  #stamp = 1;

  constructor(context: ForwardingContext, target: string) {
    this.#context = context;
    this.#forwarding = { target, incoming: null, outgoing: null };
  }

  get forwarding(): StoredForwarding {
    return this.#forwarding;
  }

  get routes(): readonly LiveRoute[] {
    return [...this.#routes.values()].map(({ route }) => route);
  }

  /** Requests follow at once. `listen` opens the addresses. */
  follow(forwarding: StoredForwarding = this.#forwarding): void {
    this.#forwarding = forwarding;
    this.#followIncoming();
    this.#followOutgoing();
    const { incoming, outgoing } = forwarding;
    const contracts = outgoing?.contracts ?? (incoming?.contract ? [incoming.contract] : []);
    for (const [name, route] of this.#routes) {
      if (contracts.some((contract) => contract.name === name)) continue;
      this.#routes.delete(name);
      route.end();
    }
    for (const contract of contracts) this.#routeFor(contract.name).follow(this.#entryOf(contract), SELF);
  }

  /** Returns why an address is not served, if one is not. The routes keep trying. */
  async listen(): Promise<Refusal | null> {
    const routes = [...this.#routes.values()];
    await Promise.all(routes.map((route) => route.listen()));
    const problems = routes.flatMap(({ problem }) => problem ?? []);
    return problems.find(({ code }) => code !== 'route-certificate-awaited') ?? null;
  }

  /** Takes over the connection of a router that asks to enter. Returns false if none is expected. */
  admit(client: ClientSide): boolean {
    const socket = this.#incoming && letIn(client);
    if (socket !== null) this.#incoming?.port.server.emit('connection', socket);
    return socket !== null;
  }

  /** The new machine orders the certificates. Anyone can request a challenge, so concurrent requests share a query. */
  challengeFor(name: string): Promise<PendingChallenge | null> | null {
    const isOwn = this.routes.some(({ home, contract }) => home !== 'here' && acmeNamesOf(contract).includes(name));
    if (this.#outgoing === null || !isOwn) return null;
    const query =
      this.#challenges.get(name) ??
      this.#outgoing.wire.ask('', { kind: 'challenge', name }, challengeSchema.nullable()).then((reply) => {
        this.#challenges.delete(name);
        return 'said' in reply ? reply.said : null;
      });
    this.#challenges.set(name, query);
    return query;
  }

  /** Warns forwarded requests and streams that the router is about to stop, or cuts them. */
  tell(what: 'notice' | 'cut'): void {
    for (const open of Array.from(this.#outgoing?.peer.open ?? [])) open[what]();
    if (what === 'notice') void this.#incoming?.port.close('after-answer');
  }

  #followIncoming(): void {
    const [context, { target, incoming }] = [this.#context, this.#forwarding];
    if (this.#incoming?.key === incoming?.key) return;
    void this.#incoming?.port.close('after-answer');
    this.#incoming = null;
    if (incoming === null) return;
    // The key opens only this service, and not the daemon's socket, which `runtime` would name.
    const routes = (): LiveRoute[] => context.routes().filter((route) => route.target === target);
    const hasName = (name: string): boolean => routes().some(({ contract }) => acmeNamesOf(contract).includes(name));
    const { clock, timers, log, inheritance, places } = context;
    const port = new RegionPort({ host: target, port: 0 }, new PeerWire(incoming.key, timers), {
      clock,
      timers,
      log,
      inheritance,
      hear: () => undefined,
      news: () => NO_NEWS,
      routeOf: (name) => routes().find((route) => route.name === name),
      challengeOf: (name) => (hasName(name) ? places.certificates.challenges.pending(name) : null),
    });
    this.#incoming = { key: incoming.key, port };
  }

  #followOutgoing(): void {
    const [context, { target, outgoing }] = [this.#context, this.#forwarding];
    const way = outgoing !== null && 'key' in outgoing.way ? outgoing.way : undefined;
    if (isDeepStrictEqual(way, this.#outgoing?.way)) return;
    this.#outgoing = null;
    this.#stamp++;
    if (way === undefined) return;
    const wire = wireTo(context, target, way);
    const peer = new PeerRouter(addressText(way.entrance), {
      ...context,
      dial: (address, opening) => wire.dial(address, opening),
      exchange: () => greet(wire),
      isWanted: () => this.#outgoing?.wire === wire,
      forget: () => undefined,
    });
    this.#outgoing = { way, wire, peer };
  }

  /** A project has a route for each published port. So the wire names a route where a region names a service. */
  #entryOf(contract: RouteContract): TableEntry {
    const { way } = this.#forwarding.outgoing ?? {};
    const common = { service: contract.name, stamp: this.#stamp, state: 'set', run: SELF.run } as const;
    // A service that runs here again, as after a move back, gets its requests itself.
    const runsHere = (this.#ownRoute(contract.name)?.served?.members.length ?? 0) > 0;
    if (this.#outgoing !== null && !runsHere)
      return { ...common, contract, moving: false, home: { member: 'there', address: this.#outgoing.peer.address } };
    const hold = way !== undefined && 'holdMs' in way && way;
    return { ...common, contract: { ...contract, ...hold }, moving: true, home: { member: SELF.member, address: '' } };
  }

  #ownRoute(name: string): LiveRoute | undefined {
    const route = this.#context.own.get(name);
    return route?.target === this.#forwarding.target ? route : undefined;
  }

  #routeFor(name: string): RegionRoute {
    const known = this.#routes.get(name);
    if (known !== undefined) return known;
    const context = {
      ...this.#context,
      own: { values: (): LiveRoute[] => [this.#ownRoute(name) ?? []].flat() },
      newRoute: (): LiveRoute => this.#context.newRoute(name, this.#forwarding.target),
    };
    const route = new RegionRoute(name, context, () => {
      if (this.#outgoing === null) throw new TypeError('only a route that is passed on asks for the other router');
      return this.#outgoing.peer;
    });
    this.#routes.set(name, route);
    return route;
  }
}
