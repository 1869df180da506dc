import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RoutePort } from '@idunn/authority';
import { createRouteDispatch, type ProxyName, type ProxyOptions, type RouteDispatch } from '@idunn/drivers';
import type { Ground } from '../ground.ts';
import { PROXIES } from './proxies.ts';

/** The fleet's routes over the router and the proxies that it uses. */
export function composeRoutes(
  ground: Ground,
  router: RoutePort,
  redact: ProxyOptions['redact'],
): Promise<RouteDispatch> {
  const { machine, directories, fleet, log } = ground;
  const { clock, timers, ids } = machine;
  const directoryOf = (name: ProxyName): string => join(directories.state, 'proxies', name);
  return createRouteDispatch({
    router,
    used: (['haproxy', 'nginx'] as const).filter((name) => existsSync(directoryOf(name))),
    async open(name) {
      const entry = PROXIES[name];
      if (entry === undefined) throw new TypeError(`no driver for ${name}`);
      const directory = directoryOf(name);
      await mkdir(directory, { recursive: true, mode: 0o700 });
      const means = { redact, clock, timers, ids, log: (text: string) => log.info({ part: name }, text) };
      return entry.open({ ...means, fleet: fleet.last.fleet.id, directory, runtime: directories.runtime }, ground);
    },
  });
}
