import type { RouteEvent, RoutePort } from '@idunn/authority';
import type { ProxyContract } from '@idunn/config';
import { absent, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ProxyDriver, ProxyName, RegionFront } from './port.ts';

export type Carrier = 'router' | ProxyName;

export interface DispatchOptions {
  readonly router: RoutePort;
  /** The proxies that have ever carried a route of this fleet. */
  readonly used: readonly ProxyName[];
  readonly open: (name: ProxyName) => Promise<ProxyDriver>;
}

/** One port for all routes of a fleet, whichever driver carries them. */
export interface RouteDispatch extends Required<Omit<RoutePort, 'capabilities'>> {
  carrierOf(route: string): Carrier;
  /** A route without a proxy goes to the router unchanged. */
  readonly region: RegionFront;
  close(): void;
}

export const carrierFor = ({ proxy }: { readonly proxy?: Pick<ProxyContract, 'driver'> }): Carrier =>
  proxy === undefined ? 'router' : proxy.driver === 'haproxy' ? 'haproxy' : 'nginx';

/**
 * The dispatcher keeps no records. A route belongs to a proxy while that proxy has it on record, and otherwise to the
 * router.
 */
export async function createRouteDispatch({ router, used, open }: DispatchOptions): Promise<RouteDispatch> {
  const opening = new Map<ProxyName, Promise<ProxyDriver>>();
  const opened = new Map<Carrier, ProxyDriver>();
  const carriers = new Map<string, ProxyName>();
  const listeners = new Set<(event: RouteEvent) => void>();
  const emit = (event: RouteEvent): void => {
    for (const listener of listeners) listener(event);
  };
  const carrierOf = (route: string): Carrier => carriers.get(route) ?? 'router';
  const driverFor = (route: string): RoutePort => opened.get(carrierOf(route)) ?? router;

  async function load(name: ProxyName): Promise<ProxyDriver> {
    const driver = await open(name);
    for (const route of await driver.routes()) carriers.set(route, name);
    driver.subscribe?.(emit);
    opened.set(name, driver);
    return driver;
  }

  function loadOnce(name: ProxyName): Promise<ProxyDriver> {
    const driver = opening.get(name) ?? load(name);
    opening.set(name, driver);
    driver.catch(() => opening.delete(name));
    return driver;
  }

  async function remove(route: string): Promise<Outcome<'removed'>> {
    const removed = await driverFor(route).remove(route);
    if (removed.ok) carriers.delete(route);
    return removed;
  }

  /**
   * Removes the route from the old driver first, so that two drivers never record it and the address is free for the
   * new one.
   */
  async function takeFromCarrier(route: string): Promise<Outcome<'removed'>> {
    const served = await driverFor(route).read(route);
    if (served.kind === 'unknown') return refused(refusal('route-unreadable', served.because));
    if (served.kind === 'absent' || served.value.members.length === 0) return remove(route);
    return refused(refusal('route-driver-changed', `Route ${route} has a member in ${carrierOf(route)}.`));
  }

  const region: RegionFront = {
    async open(service, contract) {
      const carrier = carrierFor(contract);
      const front = carrier === 'router' ? undefined : (await loadOnce(carrier)).region;
      if (front !== undefined) return front.open(service, contract);
      const closed = await region.close(service);
      return closed.ok ? ok(contract) : closed;
    },
    has: (service) => opened.get('haproxy')?.region?.has(service) === true,
    close: async (service) => (await opened.get('haproxy')?.region?.close(service)) ?? ok('removed'),
  };

  router.subscribe?.(emit);
  await Promise.all(used.map(loadOnce));
  return {
    carrierOf,
    region,
    capabilitiesOf(contract) {
      const port = contract.proxy === undefined ? router : opened.get(carrierFor(contract));
      // A driver is not loaded until its first stage, and nothing is held, drained or observed before then.
      return port?.capabilitiesOf?.(contract) ?? port?.capabilities;
    },
    async stage(target, contract, members) {
      const carrier = carrierFor(contract);
      const driver = carrier === 'router' ? null : await loadOnce(carrier);
      const taken = carrier === carrierOf(contract.name) ? null : await takeFromCarrier(contract.name);
      if (taken?.ok === false) return taken;
      if (carrier === 'router' || driver === null) return router.stage(target, contract, members);
      const staged = await driver.stage(target, contract, members);
      // A refused stage may still have been recorded.
      if (staged.ok || (await driver.routes()).includes(contract.name)) carriers.set(contract.name, carrier);
      // Put the carrier in the stage id, because a publication names no route and may come from the next daemon.
      return staged.ok ? ok({ ...staged.value, stage: `${carrier}:${staged.value.stage}` }) : staged;
    },
    async publish(staged) {
      const name = (['haproxy', 'nginx'] as const).find((proxyName) => staged.stage.startsWith(`${proxyName}:`));
      if (name === undefined) return router.publish(staged);
      return (await loadOnce(name)).publish({ ...staged, stage: staged.stage.slice(name.length + 1) });
    },
    read: (route) => driverFor(route).read(route),
    hold: (route, termMs, more) => driverFor(route).hold(route, termMs, more),
    release: (route) => driverFor(route).release(route),
    observe: (route, ...request) => driverFor(route).observe(route, ...request),
    open: (route, incarnation) => driverFor(route).open(route, incarnation),
    drain: (route, incarnation, withinMs) =>
      driverFor(route).drain?.(route, incarnation, withinMs) ?? driverFor(route).open(route, incarnation),
    shun: async (route, activations) => driverFor(route).shun?.(route, activations) ?? ok('shunned'),
    async share(route, order) {
      const shared = driverFor(route).share?.(route, order);
      if (shared !== undefined || order === null) return shared ?? ok('shared');
      return refused(refusal('route-cannot-share', `${carrierOf(route)} carries route ${route}.`));
    },
    tally: async (route) => driverFor(route).tally?.(route) ?? absent,
    openOlderThan: async (route, ageMs) => driverFor(route).openOlderThan?.(route, ageMs) ?? absent,
    quiesce: async (route, options) => driverFor(route).quiesce?.(route, options) ?? absent,
    switchReport: (route, withinMs) => driverFor(route).switchReport(route, withinMs),
    remove,
    subscribe: (listener) => void listeners.add(listener),
    close() {
      for (const driver of opened.values()) driver.close();
    },
  };
}
