import { addressName } from '@idunn/config';
import type { FileServer } from '@idunn/drivers';
import type { FirewallKeeper } from '@idunn/drivers/firewall';
import type { HostCheck } from '../doctor/checks.ts';
import type { HostRouter } from './router.ts';

/** Empty on a machine that has never needed the router. */
export async function routerChecks({ isUsed, driver }: HostRouter): Promise<readonly HostCheck[]> {
  if (!isUsed()) return [];
  const [check, running] = ['router', await driver.look()];
  if (!running.ok) return [{ check, verdict: 'bad', detail: running.refusal.reason, remedy: running.refusal.remedy }];
  const { pid, outdated } = running.value;
  return outdated
    ? [{ check, verdict: 'note', detail: `pid ${pid} runs a build other than the installed one`, remedy: null }]
    : [{ check, verdict: 'good', detail: `pid ${pid} answers`, remedy: null }];
}

/** Empty on a machine that has never needed the file server. */
export async function fileServerChecks(server: FileServer): Promise<readonly HostCheck[]> {
  if (server.link.standing().kind === 'untried') return [];
  const [check, running] = ['file server', await server.look()];
  if (running.ok) return [{ check, verdict: 'good', detail: `pid ${running.value.pid} answers`, remedy: null }];
  return [{ check, verdict: 'bad', detail: running.refusal.reason, remedy: running.refusal.remedy }];
}

/** Checks for each allowed endpoint that no other firewall drops connections to it. */
export async function allowChecks(keeper: FirewallKeeper | null): Promise<readonly HostCheck[]> {
  if (keeper === null) return [];
  const { allows, fault } = keeper;
  const { ACCEPT_RULE, readPortAccess } = await import('@idunn/drivers/firewall');
  if (fault !== null) return [{ check: 'allows', verdict: 'bad', detail: fault.reason, remedy: fault.remedy }];
  const checks = Object.entries(allows).map(async ([route, endpoints]) =>
    (await readPortAccess(endpoints, true)).map(({ listen, state, obstacles: [first], unread }): HostCheck => {
      const check = `allow ${addressName(listen)}`;
      if (unread !== undefined) return { check, verdict: 'unknown', detail: unread, remedy: null };
      if (first === undefined)
        return { check, verdict: 'good', detail: `route ${route}; no rule drops it`, remedy: null };
      const remedy = `Put the rule "${ACCEPT_RULE}" into that firewall, before what drops: docs/guides/server.md.`;
      const [verdict, does] = state === 'closed' ? (['bad', 'drops'] as const) : (['note', 'may drop'] as const);
      return { check, verdict, detail: `route ${route}; the firewall (${first.firewall}) ${does} it`, remedy };
    }),
  );
  return (await Promise.all(checks)).flat();
}
