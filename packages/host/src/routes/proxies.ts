import type { RoutePort } from '@idunn/authority';
import { haproxyOf, NGINX_DEFAULTS, type RouteContract } from '@idunn/config';
import {
  carrierFor,
  createRouteDispatch,
  makeProxyDirectory,
  type ProxyDriver,
  type ProxyName,
  type ProxyOptions,
  type RouteDispatch,
  usedProxies,
} from '@idunn/drivers';
import type { Timers } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import type { HostOptions, HostSettings } from '../options.ts';

/** Each method imports its driver when it is called, so a fleet without that proxy loads none of it. */
interface ProxyEntry {
  open(options: ProxyOptions, settings: HostSettings, router: RoutePort): Promise<ProxyDriver>;
  /** Checks that the proxy can carry this route. It changes nothing. */
  trial(settings: HostSettings, timers: Timers, route: RouteContract): Promise<DriverTrial>;
}

const PROXIES: Readonly<Record<ProxyName, ProxyEntry>> = {
  haproxy: {
    async open(options, settings, router) {
      const { createHaproxyDriver, withRegion } = await import('@idunn/drivers/haproxy');
      const haproxy = haproxyOf(settings);
      const behind = { router, port: haproxy.router_port, directory: options.directory };
      return withRegion(createHaproxyDriver(options, haproxy), behind);
    },
    trial: async (settings, timers) => (await import('@idunn/drivers/haproxy')).tryHaproxy(haproxyOf(settings), timers),
  },
  nginx: {
    open: async (options, { nginx = NGINX_DEFAULTS }) =>
      (await import('@idunn/drivers/nginx')).createNginxDriver(options, nginx),
    trial: async ({ nginx = NGINX_DEFAULTS }, _timers, { protocol }) =>
      (await import('@idunn/drivers/nginx')).tryNginx(nginx, protocol === 'tcp' ? 'stream' : 'http'),
  },
};

export async function tryProxy(
  { settings, settingsFile, timers }: HostOptions,
  route: RouteContract,
): Promise<DriverTrial> {
  const carrier = carrierFor(route);
  if (carrier === 'router') throw new TypeError(`the route ${route.name} has no proxy`);
  const tried = await PROXIES[carrier].trial(settings(), timers, route);
  return tried.kind === 'usable' ? tried : { ...tried, remedy: tried.remedy.replace('fleet.toml', () => settingsFile) };
}

/** One port over the router and the proxies that this machine uses. */
export function dispatchRoutes(
  { name: fleet, directories, settings, clock, timers, ids, log }: HostOptions,
  router: RoutePort,
  redact: ProxyOptions['redact'],
): Promise<RouteDispatch> {
  return createRouteDispatch({
    router,
    used: usedProxies(directories.state),
    async open(name) {
      const directory = await makeProxyDirectory(directories.state, name);
      const options = { fleet, directory, runtime: directories.runtime, redact, clock, timers, ids };
      return PROXIES[name].open({ ...options, log: (text) => log(name, text) }, settings(), router);
    },
  });
}
