import { join } from 'node:path';
import type { HostQuestions, ListenAddress } from '@idunn/config';
import {
  createAcmeDriver,
  createSiteDriver,
  FileServer,
  fileServerBuild,
  isFileServer,
  memberProcess,
  readAccessLog,
  SiteRoutes,
} from '@idunn/drivers';
import { absent, type Outcome, ok } from '@idunn/kernel';
import type { DigestMemo } from '@idunn/release';
import type { HostOptions } from '../options.ts';
import { hidingPorts } from '../projects/hidden-clients.ts';
import type { Runtime } from '../runtime/port.ts';
import { barFor } from './bar.ts';
import { certificatePort } from './certificates.ts';
import { allowChecks, fileServerChecks, routerChecks } from './checks.ts';
import { withFirewall } from './firewall.ts';
import { forwardingPort } from './forwarding.ts';
import type { TrafficPort } from './port.ts';
import { dispatchRoutes, tryProxy } from './proxies.ts';
import { createHostRouter } from './router.ts';
import { RouteSettingsFiles } from './settings.ts';

/** Stands in for the activation of a route member that the current process serves itself. */
export const OWN_ACTIVATION = 'own-process';

/** The file in the state directory that lists the static releases with a route. */
export const ROUTED_SITES = 'sites.json';

export type TrafficDrivers = Awaited<ReturnType<typeof openRoutes>>;

/** Creates what carries this machine's traffic. It starts no program: each starts at its first use. */
export async function openRoutes(
  host: HostOptions,
  { workload, linux, onHelper }: Runtime,
  digests: DigestMemo,
  isContainer: (activation: string) => boolean,
) {
  const { name, directories, clock, timers, log } = host;
  const onSpawn = (pid: number): void => onHelper?.(pid);
  const fileServer = new FileServer({
    fleet: name,
    build: fileServerBuild(),
    onSpawn,
    clock,
    timers,
    controlSocket: join(directories.runtime, 'files.sock'),
    logFile: join(directories.logs, 'file-server.log'),
  });
  // The file server gets no secrets, so there is nothing to redact for it.
  const redact = async (activation: string, text: string): Promise<string> =>
    isFileServer(activation) ? text : workload.redact(activation, text);
  const router = createHostRouter(host, {
    onSpawn,
    redact,
    async processOf(activation) {
      if (activation === OWN_ACTIVATION) return memberProcess(process.pid, clock.bootId);
      if (isContainer(activation)) return null;
      return fileServer.processOf(activation) ?? linux?.workload.processOf(activation) ?? 'gone';
    },
    // A program with the SDK reports its health itself.
    takesIdleConnections: async (activation) =>
      activation !== OWN_ACTIVATION &&
      !isFileServer(activation) &&
      !isContainer(activation) &&
      !(await workload.isAttended(activation)),
  });
  const routes = await withFirewall(host, await dispatchRoutes(host, router.port, redact));
  const siteRoutes = new SiteRoutes({
    bookFile: join(directories.state, ROUTED_SITES),
    server: fileServer,
    port: routes,
    timers,
    log: (text) => log('sites', text),
  });
  const acme = createAcmeDriver(directories.state, timers);
  const port: TrafficPort = {
    accessLog: (target, ...asked) => readAccessLog({ files: router.files.accessFiles(target), timers }, ...asked),
    logins: async (target) => (router.isUsed() ? router.driver.logins(target) : absent),
    checks: async () =>
      (await Promise.all([routerChecks(router), fileServerChecks(fileServer), allowChecks(routes.firewall())])).flat(),
    tryProxy: (route) => tryProxy(host, route),
    tryFirewall: async () => (await import('@idunn/drivers/firewall')).tryFirewall(name),
    portAccess: async (...asked) => (await import('@idunn/drivers/firewall')).readPortAccess(...asked),
    hidingPorts: (target) => hidingPorts(router, target),
  };
  return {
    port,
    router,
    routes,
    fileServer,
    siteRoutes,
    acme,
    site: createSiteDriver({ releases: directories.releases, routes: siteRoutes, digests, clock }),
    certificates: certificatePort(acme, router, host.key),
    forwarding: forwardingPort(router, host),
    settings: new RouteSettingsFiles(host, router),
    barTo: (address: ListenAddress, route: HostQuestions['route']) => barFor(router, routes, address, route),
    /** Starts the router and the file server again if this machine has used them, as after a reboot. */
    async resume(): Promise<void> {
      const started = router.isUsed() ? await router.start() : null;
      if (started?.ok === false) host.warn('router', started.refusal.reason);
      siteRoutes.resume();
    },
    /** Stops the file server and the router. Returns the file server's process id, if it ran. */
    async stop(): Promise<Outcome<number | null>> {
      const serving = await fileServer.stop();
      if (!serving.ok) return serving;
      const stopped = await router.driver.stop();
      return stopped.ok ? ok(serving.value) : stopped;
    },
    /** Stops the router and the file server if there is no route. */
    async stopIfIdle(): Promise<void> {
      const metrics = await router.driver.metrics();
      if (metrics.kind !== 'seen') return;
      if (metrics.value.routes.length > 0) return log('router', `it runs on as process ${metrics.value.pid}`);
      await this.stop();
    },
    /** The router and the file server keep serving. */
    close(): void {
      acme.close();
      siteRoutes.close();
      fileServer.letGo();
      routes.close();
      router.driver.close();
    },
  };
}
