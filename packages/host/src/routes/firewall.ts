import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { RouteDispatch } from '@idunn/drivers';
import type { FirewallKeeper, MembershipPort } from '@idunn/drivers/firewall';
import type { HostOptions } from '../options.ts';

export interface HostRoutes extends RouteDispatch {
  /** `null` until a route has used the firewall. */
  firewall(): FirewallKeeper | null;
}

/** Adds the firewall to the routes. Its driver is loaded only once a route has asked for it. */
export async function withFirewall(host: HostOptions, routes: RouteDispatch): Promise<HostRoutes> {
  const file = join(host.directories.state, 'firewall.json');
  let port: MembershipPort = routes;
  let keeper: FirewallKeeper | null = null;
  let loading: Promise<void> | null = null;

  async function load(): Promise<void> {
    const { FirewallKeeper: Keeper, allowing, runNft } = await import('@idunn/drivers/firewall');
    const log = (text: string): void => host.warn('firewall', text);
    keeper = new Keeper({ fleet: host.name, file, nft: runNft, timers: host.timers, log });
    await keeper.start();
    port = allowing(routes, keeper);
  }

  if (existsSync(file)) loading = load();
  await loading;
  return {
    ...routes,
    async stage(target, contract, members) {
      if (contract.firewall === true) await (loading ??= load());
      return port.stage(target, contract, members);
    },
    read: (route) => port.read(route),
    publish: (staged) => port.publish(staged),
    remove: (route) => port.remove(route),
    firewall: () => keeper,
    close() {
      keeper?.close();
      routes.close();
    },
  };
}
