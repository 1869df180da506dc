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
  const servedOf = (route: string): Snapshot | null =>
    haproxy.records().find((one) => one.route === route)?.served ?? null;
  const isBehind = (route: string): boolean => servedOf(route)?.contract.inRegion === true;
  const portOf = (route: string): RoutePort => (isBehind(route) ? router : haproxy);

  function addressOf(route: string): ListenAddress {
    const bytes = Buffer.from(shortDigest([directory, route]), 'hex').subarray(0, 3);
    return { host: `127.${[...bytes].map((byte) => 1 + (byte % 254)).join('.')}`, port };
  }

  function inner(contract: RouteContract): RouteContract {
    const { proxy: _proxy, firewall: _firewall, prefixes: _prefixes, stripPrefix: _strip, ...kept } = contract;
    const plain = { names: [], tls: null, redirect: null, trustedProxies: ['127.0.0.1'] };
    return { ...kept, ...plain, listen: addressOf(contract.name) };
  }

  /** Returns `null` if HAProxy already serves the route this way. */
  async function stageFront(target: string, contract: RouteContract): Promise<Outcome<Staged | null>> {
    const incarnation = `${target}@${digestJson('router')}` as const;
    const isRecorded = shortDigest(servedOf(contract.name)?.contract ?? null) === shortDigest(contract);
    const state = isRecorded ? await haproxy.read(contract.name) : null;
    if (state?.kind === 'seen' && state.value.amiss === undefined) return ok(null);
    return haproxy.stage(target, contract, [{ incarnation, activation: 'router', backend: addressOf(contract.name) }]);
  }

  const region: RegionFront = {
    async open(service, contract) {
      // A local target that is not in the region keeps its route (F9).
      if (servedOf(contract.name) !== null && !isBehind(contract.name)) return ok(inner(contract));
      edges.add(service);
      const staged = await stageFront(service, contract);
      const published = staged.ok && staged.value !== null ? await haproxy.publish(staged.value) : staged;
      return published.ok ? ok(inner(contract)) : published;
    },
    has: (service) => haproxy.records().some(({ target, route }) => target === service && isBehind(route)),
    async close(service) {
      edges.delete(service);
      const route = haproxy.records().find(({ target, route }) => target === service && isBehind(route))?.route;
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
      const staged = await router.stage(target, inner(contract), members);
      if (!staged.ok) return staged;
      return ok({ ...staged.value, stage: `${staged.value.stage}+${front.value?.stage ?? ''}` });
    },
    async publish(staged) {
      const [stage = '', front] = staged.stage.split('+');
      if (front === undefined) {
        const record = haproxy.records().find((one) => one.staged?.stage === stage && isBehind(one.route));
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
      if (front.kind !== 'seen' || !isBehind(route)) return front;
      const back = await router.read(route);
      if (back.kind !== 'seen') return back;
      const members = front.value.members.length === 0 ? [] : back.value.members;
      return seen({ ...front.value, generation: back.value.generation, members });
    },
    async observe(route, path, host) {
      const front = await haproxy.observe(route, path, host);
      if (front.kind !== 'seen' || !isBehind(route)) return front;
      // This shows that HAProxy reaches the router. Only the router can say which member answers.
      const back = await router.observe(route, path, nameToAsk(servedOf(route)?.contract.names ?? []) ?? host);
      return back.kind === 'absent' ? unknown('the router has no such route') : back;
    },
    async remove(route) {
      const target = haproxy.records().find((one) => one.route === route)?.target;
      const removed = await router.remove(route);
      if (!isBehind(route)) return haproxy.remove(route);
      return !removed.ok || edges.has(target ?? '') ? removed : haproxy.remove(route);
    },
    hold: (route, termMs, more) => portOf(route).hold(route, termMs, more),
    release: (route) => portOf(route).release(route),
    open: (route, incarnation) => portOf(route).open(route, incarnation),
    drain: (route, incarnation, withinMs) =>
      portOf(route).drain?.(route, incarnation, withinMs) ?? portOf(route).open(route, incarnation),
    openOlderThan: async (route, ageMs) => portOf(route).openOlderThan?.(route, ageMs) ?? absent,
    switchReport: (route, withinMs) => portOf(route).switchReport(route, withinMs),
  };
}
