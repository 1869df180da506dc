import type { RoutePort } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import { carrierFor, type DriverTrial } from '@idunn/drivers';
import { type Host, PROXIES } from '@idunn/host';
import { catalogue } from '@idunn/kernel';
import { compileRoute, type ManagerContract, type RouteContract, routeName } from '@idunn/release';
import type { DaemonContext } from './context.ts';
import type { Hosts } from './machines/hosts.ts';
import { refusalOfAgent } from './machines/refusals.ts';

const MANAGERS: readonly ManagerContract['driver'][] = ['systemd', 'container', 'nomad'];

/** A driver other than the built-in ones. */
export interface DriverUse {
  readonly driver: string;
  /** What it does for a target, as in "haproxy carries shop". */
  readonly verb: string;
  readonly trial: () => Promise<DriverTrial> | undefined;
}

/** The drivers that a target needs on its machine. No other driver is tried or loaded. */
export function usesOf(
  context: DaemonContext,
  { upkeep, link }: Host,
  workload: ManagerContract['driver'] | undefined,
  route: RouteContract | null,
  runners: Readonly<Record<string, { readonly kind: string }>>,
): readonly DriverUse[] {
  const uses: DriverUse[] = [];
  if (workload !== undefined) uses.push({ driver: workload, verb: 'runs', trial: () => upkeep.tryDriver?.(workload) });
  if (Object.values(runners).some(({ kind }) => kind === 'container' || kind === 'dockerfile')) {
    uses.push({ driver: 'container runner', verb: 'builds', trial: () => upkeep.tryDriver?.('container') });
  }
  // The trials below run on the daemon's own machine.
  if (route === null || link !== undefined) return uses;
  const carrier = carrierFor(route);
  if (carrier !== 'router') {
    const driver = route.proxy?.driver ?? carrier;
    uses.push({
      driver,
      verb: 'carries',
      trial: () => PROXIES[carrier].trial(context.fleet.last.fleet, context.machine.timers, route),
    });
  }
  const trial = async () => (await import('@idunn/drivers/firewall')).tryFirewall(context.fleet.last.fleet.id);
  return route.firewall === true ? [...uses, { driver: 'nftables', verb: 'allows', trial }] : uses;
}

/**
 * Doctor checks that show which targets use each driver, and what the driver proves. Targets with the same result share
 * a line.
 */
export async function driverChecks(context: DaemonContext, hosts: Hosts): Promise<readonly DoctorCheck[]> {
  const asked = [...context.fleet.last.fleet.bindings].flatMap(([target, bound]) => {
    const host = hosts.on(bound.binding.node);
    const isReachable = bound.binding.node === context.machine.name || host.link?.standing().kind === 'attached';
    if (!isReachable) return [];
    const { driver } = bound.binding.workload;
    const workload = MANAGERS.find((one) => one === driver);
    return usesOf(context, host, workload, compileRoute(bound, undefined), bound.binding.runner).map((use) => ({
      ...use,
      target,
    }));
  });
  // The line about the machine reports an agent that has just fallen silent.
  const unlessSilent = (fault: unknown): undefined => {
    if (refusalOfAgent(fault) === null) throw fault;
  };
  const tried = await Promise.all(
    asked.map(async (use) => ({ ...use, trial: await use.trial()?.catch(unlessSilent) })),
  );
  const lines = Map.groupBy(tried, ({ driver, trial }) => JSON.stringify([driver, trial]));
  return [...lines.values()].flatMap((alike): readonly DoctorCheck[] => {
    const [first] = alike;
    if (first?.trial === undefined) return [];
    const { driver, verb, trial } = first;
    const [check, does] = [`driver ${driver}`, `${verb} ${alike.map(({ target }) => target).join(', ')}`];
    if (trial.kind !== 'usable') {
      return [{ check, verdict: 'bad', detail: `${does}; ${trial.because}`, remedy: trial.remedy }];
    }
    const detail = `${does}; version ${trial.version}; proves ${trial.proves}`;
    return trial.limit === undefined
      ? [{ check, verdict: 'good', detail, remedy: null }]
      : [{ check, verdict: 'note', detail: `${detail}; ${trial.limit}`, remedy: null }];
  });
}

/** A proxy passes its trial also while it is down, so each of its routes is read as well. */
export async function proxyChecks(
  { fleet }: DaemonContext,
  routes: Pick<RoutePort, 'read'>,
): Promise<readonly DoctorCheck[]> {
  const checks: DoctorCheck[] = [];
  for (const bound of fleet.last.fleet.bindings.values()) {
    const name = routeName(bound);
    if (name === null || bound.binding.route?.driver === 'router') continue;
    const served = await routes.read(name);
    if (served.kind === 'absent') continue;
    const amiss = served.kind === 'seen' ? served.value.amiss : ({ ...served, kind: 'unreachable' } as const);
    if (amiss === undefined) continue;
    const { remedy } = catalogue[`proxy-${amiss.kind}`];
    checks.push({ check: `route ${name}`, verdict: 'bad', detail: amiss.because, remedy });
  }
  return checks;
}
