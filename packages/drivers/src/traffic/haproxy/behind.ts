import type { RoutePort, Staged } from '@idunn/authority';
import type { ListenAddress, RouteContract } from '@idunn/config';
import { absent, digestJson, type Outcome, ok, seen, unknown } from '@idunn/kernel';
import { nameToAsk, type Snapshot } from '@idunn/router';
import type { ProxyDriver, RegionFront } from '../proxies/port.ts';
import type { HaproxyDriver } from './driver.ts';
import { shortDigest } from './names.ts';

export interface BehindOptions {
  readonly router: RoutePort;
  readonly port: number;
  /** Distinguishes this fleet from others on the machine. */
  readonly directory: string;
}

/**
 * Adds a region's routes to the HAProxy driver. Only routers know the homes, hold requests during a move, and trust
 * each other. So HAProxy's only server for such a route is this machine's router, on a loopback address unique to the
 * route. HAProxy keeps the public address, TLS, names and prefixes. Other routes use HAProxy alone.
 */
export function withRegion(haproxy: HaproxyDriver, { router, port, directory }: BehindOptions): ProxyDriver {
  /** The services whose traffic the region forwards from this machine, whether or not they have run here. */
  const edges = new Set<string>();
  const servedSnapshot = (route: string): Snapshot | null =>
    haproxy.records().find((record) => record.route === route)?.served ?? null;
  const usesRouter = (route: string): boolean => servedSnapshot(route)?.contract.inRegion === true;
  const driverFor = (route: string): RoutePort => (usesRouter(route) ? router : haproxy);

  function loopbackAddress(route: string): ListenAddress {
    const bytes = Buffer.from(shortDigest([directory, route]), 'hex').subarray(0, 3);
    return { host: `127.${[...bytes].map((byte) => 1 + (byte % 254)).join('.')}`, port };
  }

  /** The route as the router carries it: on loopback, and without the parts that HAProxy handles. */
  function routerContract(contract: RouteContract): RouteContract {
    const { proxy: _proxy, firewall: _firewall, prefixes: _prefixes, stripPrefix: _strip, ...common } = contract;
    const plain = { names: [], tls: null, redirect: null, trustedProxies: ['127.0.0.1'] };
    return { ...common, ...plain, listen: loopbackAddress(contract.name) };
  }

  /**
   * Stages the route in HAProxy, with the router as its only member. Returns `null` if HAProxy already serves it so.
   */
  async function stageFront(target: string, contract: RouteContract): Promise<Outcome<Staged | null>> {
    const incarnation = `${target}@${digestJson('router')}` as const;
    const isRecorded = shortDigest(servedSnapshot(contract.name)?.contract ?? null) === shortDigest(contract);
    const state = isRecorded ? await haproxy.read(contract.name) : null;
    if (state?.kind === 'seen' && state.value.amiss === undefined) return ok(null);
    return haproxy.stage(target, contract, [
      { incarnation, activation: 'router', backend: loopbackAddress(contract.name) },
    ]);
  }

  const region: RegionFront = {
    async open(service, contract) {
      // A local target that is not in the region keeps its route (F9).
      if (servedSnapshot(contract.name) !== null && !usesRouter(contract.name)) return ok(routerContract(contract));
      edges.add(service);
      const staged = await stageFront(service, contract);
      const published = staged.ok && staged.value !== null ? await haproxy.publish(staged.value) : staged;
      return published.ok ? ok(routerContract(contract)) : published;
    },
    has: (service) => haproxy.records().some(({ target, route }) => target === service && usesRouter(route)),
    async close(service) {
      edges.delete(service);
      const route = haproxy.records().find(({ target, route }) => target === service && usesRouter(route))?.route;
      if (route === undefined || (await router.read(route)).kind === 'seen') return ok('removed');
      return haproxy.remove(route);
    },
  };

  return {
    capabilities: haproxy.capabilities,
    region,
    routes: () => haproxy.routes(),
    close: () => haproxy.close(),
    async stage(target, contract, members) {
      if (contract.inRegion !== true) return haproxy.stage(target, contract, members);
      const front = await stageFront(target, contract);
      if (!front.ok) return front;
      const staged = await router.stage(target, routerContract(contract), members);
      if (!staged.ok) return staged;
      // The stage id is `ROUTER+HAPROXY`, which `publish` splits. The second part is empty if HAProxy needs no change.
      return ok({ ...staged.value, stage: `${staged.value.stage}+${front.value?.stage ?? ''}` });
    },
    async publish(staged) {
      const [stage = '', front] = staged.stage.split('+');
      if (front === undefined) {
        const record = haproxy.records().find((entry) => entry.staged?.stage === stage && usesRouter(entry.route));
        const published = await haproxy.publish(staged);
        // The route's service has left the region, so the router no longer carries the route.
        if (published.ok && record !== undefined) await router.remove(record.route);
        return published;
      }
      const published = await router.publish({ ...staged, stage });
      return published.ok && front !== '' ? haproxy.publish({ ...staged, stage: front }) : published;
    },
    async read(route) {
      const front = await haproxy.read(route);
      if (front.kind !== 'seen' || !usesRouter(route)) return front;
      const back = await router.read(route);
      if (back.kind !== 'seen') return back;
      const members = front.value.members.length === 0 ? [] : back.value.members;
      return seen({ ...front.value, generation: back.value.generation, members });
    },
    async observe(route, path, host) {
      const front = await haproxy.observe(route, path, host);
      if (front.kind !== 'seen' || !usesRouter(route)) return front;
      // This shows that HAProxy reaches the router. Only the router can say which member answers.
      const back = await router.observe(route, path, nameToAsk(servedSnapshot(route)?.contract.names ?? []) ?? host);
      return back.kind === 'absent' ? unknown('the router has no such route') : back;
    },
    async remove(route) {
      const target = haproxy.records().find((record) => record.route === route)?.target;
      const removed = await router.remove(route);
      if (!usesRouter(route)) return haproxy.remove(route);
      // HAProxy keeps the route while the region still forwards the service's traffic from this machine.
      return !removed.ok || edges.has(target ?? '') ? removed : haproxy.remove(route);
    },
    hold: (route, termMs, more) => driverFor(route).hold(route, termMs, more),
    release: (route) => driverFor(route).release(route),
    open: (route, incarnation) => driverFor(route).open(route, incarnation),
    drain: (route, incarnation, withinMs) =>
      driverFor(route).drain?.(route, incarnation, withinMs) ?? driverFor(route).open(route, incarnation),
    openOlderThan: async (route, ageMs) => driverFor(route).openOlderThan?.(route, ageMs) ?? absent,
    switchReport: (route, withinMs) => driverFor(route).switchReport(route, withinMs),
  };
}
