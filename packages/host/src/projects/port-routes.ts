// Serves the published TCP ports of Compose projects, each as a route of the built-in router.
import { isDeepStrictEqual } from 'node:util';
import type { RouteMember } from '@idunn/authority';
import { isLoopback, type PublishedPort, type RouteContract } from '@idunn/config';
import { TRANSPARENT_MEMBER } from '@idunn/config/model/stand-ins';
import type { PortRoutes, ServedPort } from '@idunn/drivers/compose';
import { digestJson, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { HostRouter } from '../routes/router.ts';
import { setUpStandIns } from './stand-ins.ts';

/**
 * Stands in for the activation in the member of each port route. It is constant, because a container and the
 * connections to it outlive activations.
 */
const PORT_MEMBER = 'published-port';

export const isPortMember = (activation: string): boolean => [PORT_MEMBER, TRANSPARENT_MEMBER].includes(activation);

const HOLD = { termMs: 120_000, holdMs: 60_000, holdRequests: 1_024, holdBytes: 16 * 1_024 ** 2 } as const;

/** The spaces keep these names apart from those of services' routes, which never contain one. */
const prefixOf = (target: string): string => `${target} port `;
const nameOf = (target: string, { listen }: PublishedPort): string =>
  `${prefixOf(target)}${listen.host}:${listen.port}`;

function contractOf(target: string, port: PublishedPort): RouteContract {
  const { termMs: _, ...holds } = HOLD;
  const plain = { names: [], tls: null, redirect: null, proxyProtocol: false };
  // As with Docker, a connection may be idle for any time.
  return { name: nameOf(target, port), listen: port.listen, protocol: 'tcp', idleMs: 0, ...plain, ...holds };
}

const memberOf = (target: string, { host, port }: ServedPort, isTransparent: boolean): RouteMember => ({
  incarnation: `${target}@${digestJson([host, port, ...(isTransparent ? [TRANSPARENT_MEMBER] : [])])}`,
  activation: isTransparent ? TRANSPARENT_MEMBER : PORT_MEMBER,
  backend: { host, port },
});

/**
 * Whether the router refuses an address only because another route of the same target has it. A published port is then
 * becoming a website, or the reverse.
 */
export const isOwnAddress = (target: string, { code, detail }: Refusal): boolean =>
  code === 'route-listener-unavailable' && isDeepStrictEqual(detail, { holder: target });

/** The names of all routes of a target. The router is the only record of them. */
export async function routesOn(router: HostRouter, target: string): Promise<Outcome<readonly string[]>> {
  if (!router.isUsed()) return ok([]);
  const started = await router.start();
  if (!started.ok) return started;
  const metrics = await router.driver.metrics();
  if (metrics.kind !== 'seen') return refused(refusal('router-unreachable', 'The router does not list its routes.'));
  return ok(metrics.value.routes.filter((one) => one.target === target).map(({ route }) => route));
}

export interface HostPortRoutes extends PortRoutes {
  /** Opens the ports that have waited for a website to leave their address. Call it after each publication. */
  openWaiting(): Promise<void>;
  remove(target: string): Promise<Outcome<unknown>>;
}

export function createPortRoutes(routerOf: () => HostRouter, warn: (text: string) => void): HostPortRoutes {
  /** By route name. A later daemon needs no record of them, because it opens every port again. */
  const waiting = new Map<string, { readonly target: string; readonly port: ServedPort }>();
  /** Each start of a project checks again, because a reload of the machine's firewall may have dropped the rules. */
  let hasStandIns: Promise<boolean> | undefined;

  const routesOf = (target: string): Promise<Outcome<readonly string[]>> => routesOn(routerOf(), target);

  async function removeExcept(target: string, kept: readonly string[]): Promise<Outcome<readonly string[]>> {
    for (const [name, one] of waiting) if (one.target === target) waiting.delete(name);
    const routes = await routesOf(target);
    for (const name of routes.ok ? routes.value : []) {
      if (!name.startsWith(prefixOf(target)) || kept.includes(name)) continue;
      const removed = await routerOf().port.remove(name);
      if (!removed.ok) return removed;
    }
    return routes;
  }

  async function open(target: string, port: ServedPort): Promise<Outcome<unknown>> {
    const hasOutsideClients = !isLoopback(port.listen.host) && port.routesElsewhere !== true;
    const isTransparent = hasOutsideClients && (await (hasStandIns ??= setUpStandIns(warn)));
    const [routes, name, member] = [routerOf().port, nameOf(target, port), memberOf(target, port, isTransparent)];
    const served = await routes.read(name);
    if (served.kind === 'seen' && served.value.members[0]?.incarnation === member.incarnation)
      return routes.release(name);
    // Enter first, so that a publication during the attempt tries again.
    waiting.set(name, { target, port });
    const staged = await routes.stage(target, contractOf(target, port), [member]);
    if (!staged.ok && isOwnAddress(target, staged.refusal)) return ok('waiting');
    waiting.delete(name);
    return staged.ok ? routes.publish(staged.value) : staged;
  }

  const hold = async (names: readonly string[]): Promise<void> =>
    void (await Promise.all(names.map((name) => routerOf().port.hold(name, HOLD.termMs))));

  return {
    open,
    async openWaiting() {
      for (const { target, port } of Array.from(waiting.values())) {
        const opened = await open(target, port);
        if (!opened.ok) warn(`Port ${port.listen.port} of ${target} is not served: ${opened.refusal.reason}`);
      }
    },
    async spare(target, websites) {
      const routes = await routesOf(target);
      const route = routes.ok ? routes.value.find((name) => !name.startsWith(prefixOf(target))) : undefined;
      // If this fails, every website waits, as it does behind an older router.
      if (route !== undefined) await routerOf().driver.spare(route, websites);
    },
    remove: (target) => removeExcept(target, []),
    hold: (target, ports) => hold(ports.map((port) => nameOf(target, port))),
    async prepare(target, ports) {
      hasStandIns = undefined;
      const routes = await removeExcept(
        target,
        ports.map((port) => nameOf(target, port)),
      );
      if (!routes.ok) return routes;
      // A new route is served at once, so that an address which is taken fails the start.
      for (const port of ports.filter((one) => !routes.value.includes(nameOf(target, one)))) {
        const opened = await open(target, port);
        if (!opened.ok) return opened;
      }
      return routes;
    },
    async suspend(target) {
      const routes = await routesOf(target);
      if (!routes.ok) return routes;
      const own = routes.value.filter((name) => name.startsWith(prefixOf(target)));
      if (own.length === 0) return routes;
      // While the website's route has a member, the project is only being restarted or restored. The port routes then
      // hold their connections instead of being removed.
      const others = await Promise.all(
        routes.value.filter((one) => !own.includes(one)).map((one) => routerOf().port.read(one)),
      );
      const isExpected = others.some((one) => one.kind === 'seen' && one.value.members.length > 0);
      return isExpected ? ok(await hold(own)) : removeExcept(target, []);
    },
  };
}
