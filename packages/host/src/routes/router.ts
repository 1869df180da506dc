import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { RoutePort } from '@idunn/authority';
import {
  createRouterDriver,
  type RouterDriver,
  type RouterDriverOptions,
  routeFiles,
  routerBuild,
} from '@idunn/drivers';
import { absent, type Outcome, ok, unknown } from '@idunn/kernel';
import type { HostOptions } from '../options.ts';

export type HostRouter = ReturnType<typeof createHostRouter>;

/** The built-in router of this machine. It starts at its first use, so a machine without routes runs none. */
export function createHostRouter(
  { name, directories, clock, timers, ids }: HostOptions,
  members: Pick<RouterDriverOptions, 'onSpawn' | 'processOf' | 'redact' | 'takesIdleConnections'>,
) {
  const paths = { stateFile: join(directories.state, 'router.json'), logFile: join(directories.logs, 'router.log') };
  const controlSocket = join(directories.runtime, 'router.sock');
  const options = { fleet: name, controlSocket, build: routerBuild(), clock, timers, ids };
  const driver: RouterDriver = createRouterDriver({ ...options, ...paths, ...members });
  // Every router writes its state file before it serves, so the file shows that this machine has used one.
  let isUsed = existsSync(paths.stateFile);
  let started: Outcome<unknown> | null = null;

  /** After the first success, the driver keeps the router running. */
  async function start(): Promise<Outcome<unknown>> {
    isUsed = true;
    if (started?.ok !== true) started = await driver.ensure();
    return started;
  }

  const port: RoutePort = {
    ...driver,
    async stage(...asked) {
      const running = await start();
      return running.ok ? driver.stage(...asked) : running;
    },
    async read(route) {
      if (!isUsed) return absent;
      const running = await start();
      return running.ok ? driver.read(route) : unknown(running.refusal.reason);
    },
    remove: async (route) => (isUsed ? driver.remove(route) : ok('removed')),
  };
  return {
    driver,
    port,
    start,
    isUsed: () => isUsed,
    files: routeFiles(paths),
  };
}
