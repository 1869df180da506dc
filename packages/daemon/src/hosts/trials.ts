import type { DoctorCheck } from '@idunn/client';
import { buildsInContainers, compileRoute, type MachineManager, type RouteContract } from '@idunn/config';
import type { Host } from '@idunn/host';
import type { DriverTrial } from '@idunn/system';
import { unlessSilent } from '../apps/routes/checks.ts';
import type { DaemonContext } from '../core/context.ts';
import type { Hosts } from './machines/hosts.ts';

const MANAGERS: readonly MachineManager[] = ['systemd', 'container', 'nomad'];

/** A driver other than the built-in ones. */
export interface DriverUse {
  readonly driver: string;
  /** The verb for the driver's role, as in "haproxy carries shop". */
  readonly verb: string;
  readonly trial: () => Promise<DriverTrial> | undefined;
}

/** The drivers that a target needs on its machine. No other driver is tried or loaded. */
export function usesOf(
  { upkeep, traffic, tryProjects }: Host,
  driver: string | undefined,
  route: RouteContract | null,
  runners: Readonly<Record<string, { readonly kind: string }>>,
): readonly DriverUse[] {
  const workload = MANAGERS.find((one) => one === driver);
  const uses: DriverUse[] = [];
  if (workload !== undefined) uses.push({ driver: workload, verb: 'runs', trial: () => upkeep.tryDriver?.(workload) });
  if (driver === 'compose') uses.push({ driver, verb: 'runs', trial: () => tryProjects?.() });
  if (buildsInContainers(runners)) {
    uses.push({ driver: 'container runner', verb: 'builds', trial: () => upkeep.tryDriver?.('container') });
  }
  if (route?.proxy) uses.push({ driver: route.proxy.driver, verb: 'carries', trial: () => traffic?.tryProxy(route) });
  if (route?.firewall) uses.push({ driver: 'nftables', verb: 'allows', trial: () => traffic?.tryFirewall() });
  return uses;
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
    return usesOf(host, driver, compileRoute(bound, undefined), bound.binding.runner).map((use) => ({
      ...use,
      target,
    }));
  });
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
