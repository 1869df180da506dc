import type { RoutePort } from '@idunn/authority';
import { createRouteDispatch, makeProxyDirectory, type ProxyOptions, usedProxies } from '@idunn/drivers';
import type { DaemonContext } from '../context.ts';
import { type FleetRoutes, withFirewall } from './firewall.ts';
import { PROXIES } from './proxies.ts';

/** The fleet's routes over the router and the proxies that it uses. */
export async function composeRoutes(
  context: DaemonContext,
  router: RoutePort,
  redact: ProxyOptions['redact'],
): Promise<FleetRoutes> {
  const { machine, directories, fleet, log } = context;
  const { clock, timers, ids } = machine;
  const routes = await createRouteDispatch({
    router,
    used: usedProxies(directories.state),
    async open(name) {
      const entry = PROXIES[name];
      if (entry === undefined) throw new TypeError(`no driver for ${name}`);
      const directory = await makeProxyDirectory(directories.state, name);
      const deps = { redact, clock, timers, ids, log: (text: string) => log.info({ part: name }, text) };
      return entry.open(
        { ...deps, fleet: fleet.last.fleet.id, directory, runtime: directories.runtime },
        context,
        router,
      );
    },
  });
  return withFirewall(context, routes);
}
