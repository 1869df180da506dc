import type { RoutePort } from '@idunn/authority';
import type { DriverTrial, ProxyDriver, ProxyName, ProxyOptions } from '@idunn/drivers';
import { haproxyOf, NGINX_DEFAULTS, type NginxSettings, type RouteContract } from '@idunn/release';
import type { DaemonContext } from '../context.ts';

/** Each imports its driver when it is called, so a fleet without that proxy loads none of it. */
export interface ProxyEntry {
  open(options: ProxyOptions, context: DaemonContext, router: RoutePort): Promise<ProxyDriver>;
  /** Whether the proxy can carry this route; with `null`, whether it is there at all. It changes nothing. */
  trial(context: DaemonContext, route: RouteContract | null): Promise<DriverTrial>;
}

const nginxOf = ({ fleet }: DaemonContext): NginxSettings => fleet.last.fleet.nginx ?? NGINX_DEFAULTS;

export const PROXIES: { readonly [name in ProxyName]?: ProxyEntry } = {
  haproxy: {
    async open(options, context, router) {
      const { createHaproxyDriver, withRegion } = await import('@idunn/drivers/haproxy');
      const settings = haproxyOf(context.fleet.last.fleet);
      const behind = { router, port: settings.router_port, directory: options.directory };
      return withRegion(createHaproxyDriver(options, settings), behind);
    },
    async trial({ fleet, machine }) {
      const { tryHaproxy } = await import('@idunn/drivers/haproxy');
      return tryHaproxy(haproxyOf(fleet.last.fleet), machine.timers);
    },
  },
  nginx: {
    open: async (options, context) =>
      (await import('@idunn/drivers/nginx')).createNginxDriver(options, nginxOf(context)),
    trial: async (context, route) =>
      (await import('@idunn/drivers/nginx')).tryNginx(nginxOf(context), route?.protocol === 'tcp' ? 'stream' : 'http'),
  },
};
