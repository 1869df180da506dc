import { join } from 'node:path';
import type { RoutePort, SitePort } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import { createSiteDriver, FileServer, fileServerBuild, moveToScope, SiteRoutes } from '@idunn/drivers';
import type { DigestMemo } from '@idunn/release';
import { type DaemonContext, ROUTED_SITES } from './context.ts';

/** The components that serve static targets. */
export interface Sites {
  readonly port: SitePort;
  readonly routes: SiteRoutes;
  readonly server: FileServer;
}

/**
 * Creates the file server's driver without starting it. The router's driver needs it to look up a member's process, so
 * it comes first.
 */
export const fileServerOn = ({ machine, directories, fleet }: DaemonContext, delegated: string | null): FileServer =>
  new FileServer({
    fleet: fleet.last.fleet.id,
    build: fileServerBuild(),
    controlSocket: join(directories.runtime, 'files.sock'),
    logFile: join(directories.logs, 'file-server.log'),
    onSpawn: (pid) => moveToScope(delegated, pid),
    clock: machine.clock,
    timers: machine.timers,
  });

export function composeSites(
  { machine, directories, log }: DaemonContext,
  { server, port, digests }: { readonly server: FileServer; readonly port: RoutePort; readonly digests: DigestMemo },
): Sites {
  const routes = new SiteRoutes({
    bookFile: join(directories.state, ROUTED_SITES),
    server,
    port,
    timers: machine.timers,
    log: (text) => log.info({ part: 'sites' }, text),
  });
  const driver = createSiteDriver({ releases: directories.releases, routes, digests, clock: machine.clock });
  return { port: driver, routes, server };
}

/** Returns no checks if the fleet has never needed a file server. */
export async function fileServerChecks(server: FileServer): Promise<readonly DoctorCheck[]> {
  if (server.link.standing().kind === 'untried') return [];
  const [check, running] = ['file server', await server.look()];
  if (running.ok) return [{ check, verdict: 'good', detail: `pid ${running.value.pid} answers`, remedy: null }];
  return [{ check, verdict: 'bad', detail: running.refusal.reason, remedy: running.refusal.remedy }];
}
