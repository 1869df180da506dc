import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DoctorCheck } from '@idunn/client';
import type { RouteDispatch } from '@idunn/drivers';
import type { FirewallKeeper, MembershipPort } from '@idunn/drivers/firewall';
import { addressName } from '@idunn/release';
import type { DaemonContext } from '../context.ts';

export interface FleetRoutes extends RouteDispatch {
  /** For each allowed endpoint, whether the other tables let a connection through. */
  allowChecks(): Promise<readonly DoctorCheck[]>;
}

/** The routes with their allows. The firewall's code is loaded once a route asks for it, or has asked. */
export async function withFirewall(context: DaemonContext, routes: RouteDispatch): Promise<FleetRoutes> {
  const file = join(context.directories.state, 'firewall.json');
  let port: MembershipPort = routes;
  let keeper: FirewallKeeper | null = null;
  let loading: Promise<void> | null = null;

  async function load(): Promise<void> {
    const { FirewallKeeper: Keeper, allowing, runNft } = await import('@idunn/drivers/firewall');
    const log = (text: string): void => context.log.warn({ part: 'firewall' }, text);
    keeper = new Keeper({ fleet: context.fleet.last.fleet.id, file, nft: runNft, timers: context.machine.timers, log });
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
    allowChecks: async () => (keeper === null ? [] : allowChecks(keeper)),
    close() {
      keeper?.close();
      routes.close();
    },
  };
}

async function allowChecks({ allows, fault }: FirewallKeeper): Promise<readonly DoctorCheck[]> {
  const { ACCEPT_RULE, runNft, obstaclesTo } = await import('@idunn/drivers/firewall');
  if (fault !== null) return [{ check: 'allows', verdict: 'bad', detail: fault.reason, remedy: fault.remedy }];
  const listed = await runNft(['--json', '--terse', 'list', 'ruleset']);
  if (!listed.ok) return [{ check: 'allows', verdict: 'unknown', detail: listed.refusal.reason, remedy: null }];
  return Object.entries(allows).flatMap(([route, endpoints]) =>
    endpoints.map((endpoint): DoctorCheck => {
      const check = `allow ${addressName(endpoint)}`;
      const obstacles = obstaclesTo(listed.value, endpoint);
      const worst = obstacles.find(({ drops }) => drops === 'all') ?? obstacles[0];
      if (worst === undefined) {
        return { check, verdict: 'good', detail: `route ${route}; no table of nftables drops it`, remedy: null };
      }
      const remedy = `Put the rule "${ACCEPT_RULE}" into that chain, before what drops: docs/firewall.md.`;
      const [verdict, does] = worst.drops === 'all' ? (['bad', 'drops'] as const) : (['note', 'may drop'] as const);
      return { check, verdict, detail: `route ${route}; the chain ${worst.chain} ${does} it`, remedy };
    }),
  );
}
