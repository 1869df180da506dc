import type { MovableRoute, RouteContract } from '@idunn/config';
import {
  type DaemonLink,
  dialDaemon,
  type RouteDispatch,
  type RouterDriver,
  type TrafficProblem,
} from '@idunn/drivers';
import { type Digest, type Evidence, type Outcome, ok, seen, type Timers, unknown } from '@idunn/kernel';
import type { Edge, Traffic } from '@idunn/region';

export interface TrafficOptions {
  readonly router: Pick<RouterDriver, 'region' | 'subscribe'>;
  readonly member: string;
  /** Where this machine's router listens for the others, as `IP:PORT` in a private network. */
  readonly address: string;
  /** Derived from the region key. The router keeps it in a file of its own. */
  readonly key: string;
  /** The proxy in front of the router, for a route whose binding names one. */
  readonly front?: RouteDispatch['region'];
  /** A package's route, with this machine's certificate paths. `null` if the package has no route. */
  readonly routeOf: (service: string, release: Digest) => Promise<Outcome<MovableRoute | null>>;
}

export interface RegionTraffic extends Traffic {
  /** Configures the router for its region. Refuses an address that is public, or on which the router cannot listen. */
  join(): Promise<Outcome<'joined'>>;
  /** From now on the router speaks only with routers that have this key. */
  rekey(key: string): Promise<Outcome<'joined'>>;
  /** Connects to another member's daemon, with the key that the routers use now. */
  readonly dialDaemon: (peer: NonNullable<Edge['home']>, timers: Timers) => Promise<DaemonLink>;
  /** The router forgets the region and its key. */
  leave(): Promise<Outcome<'left'>>;
  /** What the router cannot serve on this machine. The router keeps retrying, but a refused edge must be set again. */
  problems(): Promise<Evidence<readonly TrafficProblem[]>>;
}

interface Wanted {
  readonly edge: Edge;
  /** The route of `edge.release`: `undefined` until its package has been read, and `null` if the package has none. */
  contract?: RouteContract | null;
}

/** Implements `Traffic` on this machine's router. Resends all settings whenever the link to the router comes up. */
export function createTraffic({ router, member, address, key, routeOf, front }: TrafficOptions): RegionTraffic {
  const { call } = router.region;
  let identity = { member, address, key };
  /** The desired edge of each service. `null` means that the edge is to be removed. */
  const wanted = new Map<string, Wanted | null>();
  /** Services whose package could not be read. */
  const unread = new Map<string, TrafficProblem>();
  const highestStamps = new Map<string, number>();
  const listeners = new Set<Parameters<Traffic['subscribe']>[0]>();
  let peers: Parameters<Traffic['setPeers']>[0] | null = null;
  let hasLeft = false;

  function noteStamp({ service, stamp }: { readonly service: string; readonly stamp: number }): void {
    if (stamp <= (highestStamps.get(service) ?? 0)) return;
    highestStamps.set(service, stamp);
    for (const listener of listeners) listener({ service, stamp });
  }

  async function join(): Promise<Outcome<'joined'>> {
    const joined = await call('region-join', identity);
    // Catch up on the stamps that the router learned while the daemon was disconnected.
    const read = await call('region-read', {});
    if (read.ok) for (const [service, stamp] of Object.entries(read.value.stamps)) noteStamp({ service, stamp });
    return joined;
  }

  /** Calls the router. If the router has no region, this joins it and calls once more. */
  async function inRegion<T>(act: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
    const first = await act();
    if (first.ok || first.refusal.code !== 'router-without-region' || hasLeft) return first;
    const joined = await join();
    return joined.ok || joined.refusal.code === 'router-address-unavailable' ? act() : joined;
  }

  /** Always sends the latest desired edge, so that a late call undoes nothing. */
  function send(service: string): Promise<Outcome<'set' | 'removed'>> {
    return inRegion<'set' | 'removed'>(() => {
      const desired = wanted.get(service) ?? null;
      if (desired === null) return call('region-remove', { service });
      const { edge, ...route } = desired;
      const { release: _, ...order } = edge;
      return call('region-edge', { ...order, ...route });
    });
  }

  /** Only the router holds requests for a move, so a proxy in front of it gets the route as it was deployed. */
  async function contractFor({ service, release }: Edge): Promise<Outcome<RouteContract | null>> {
    const packaged = await routeOf(service, release);
    if (!packaged.ok || packaged.value === null) return packaged;
    const { moveHold, ...deployed } = packaged.value;
    const route = (await front?.open(service, deployed)) ?? ok(deployed);
    return route.ok ? ok({ ...route.value, ...moveHold }) : route;
  }

  const sendPeers = (): Promise<Outcome<'set'>> => inRegion(() => call('region-peers', { peers: peers ?? [] }));

  async function resendAll(): Promise<void> {
    await join();
    await Promise.all([...(peers === null ? [] : [sendPeers()]), ...[...wanted.keys()].map(send)]);
  }

  router.region.subscribe(noteStamp);
  router.subscribe((event) => {
    if (event.kind === 'link' && event.state === 'up' && !hasLeft) void resendAll();
  });

  return {
    join,
    dialDaemon: (peer, timers) => dialDaemon(peer, identity.key, timers),
    rekey(next) {
      identity = { ...identity, key: next };
      return join();
    },
    async leave() {
      hasLeft = true;
      for (const service of wanted.keys()) await front?.close(service);
      return call('region-leave', {});
    },
    setPeers(all) {
      peers = all;
      return sendPeers();
    },
    async setEdge(edge) {
      const { service, stamp, release } = edge;
      const before = wanted.get(service);
      if (stamp < (before?.edge.stamp ?? 0)) return ok('set');
      const desired: Wanted = before?.edge.release === release ? { ...before, edge } : { edge };
      wanted.set(service, desired);
      highestStamps.set(service, Math.max(stamp, highestStamps.get(service) ?? 0));

      // Send the new home immediately, because its package may load slowly or the bucket may be unreachable.
      const sent = await send(service);
      if (!sent.ok) return sent;
      if (desired.contract !== undefined) return ok('set');

      const route = await contractFor(edge);
      if (!route.ok) {
        unread.set(service, { service, refusal: route.refusal });
        return route;
      }
      unread.delete(service);
      // Another call may have changed the edge while the package was read.
      const newest = wanted.get(service);
      if (newest?.edge.release !== release) return ok('set');
      newest.contract = route.value;
      const resent = await send(service);
      return resent.ok ? ok('set') : resent;
    },
    async removeEdge(service) {
      wanted.set(service, null);
      unread.delete(service);
      const sent = await send(service);
      return sent.ok ? ((await front?.close(service)) ?? ok('removed')) : sent;
    },
    async ask(other) {
      const answer = await inRegion(() => call('region-ask', { address: other }));
      if (!answer.ok) return unknown(answer.refusal.reason);
      if ('because' in answer.value) return unknown(answer.value.because);
      const { services, sites: _, ...who } = answer.value;
      return seen({ ...who, stamps: Object.fromEntries(services.map(({ service, stamp }) => [service, stamp])) });
    },
    async problems() {
      const read = await inRegion(() => call('region-read', {}));
      return read.ok ? seen([...read.value.problems, ...unread.values()]) : unknown(read.refusal.reason);
    },
    subscribe(listener) {
      listeners.add(listener);
    },
  };
}
