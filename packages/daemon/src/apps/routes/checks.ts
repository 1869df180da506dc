import type { DoctorCheck } from '@idunn/client';
import { compileRoute } from '@idunn/config';
import { catalogue } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { refusalOfAgent } from '../../hosts/machines/refusals.ts';

type Context = Pick<DaemonContext, 'fleet' | 'machine'>;

/** Ignores an agent's fault, because another line of `doctor` already reports that machine. */
export function unlessSilent(fault: unknown): undefined {
  if (refusalOfAgent(fault) === null) throw fault;
}

/** The router, the file server and the firewall of each machine that has a target. */
export async function trafficChecks({ fleet, machine }: Context, hosts: Hosts): Promise<readonly DoctorCheck[]> {
  const nodes = [...fleet.last.fleet.bindings.values()].map(({ binding }) => binding.node);
  const attachedMachines = nodes.filter((node) => hosts.on(node).link?.standing().kind === 'attached');
  const checks = [...new Set([machine.name, ...attachedMachines])].map(async (name) => {
    const hostChecks = (await hosts.on(name).traffic?.checks().catch(unlessSilent)) ?? [];
    return name === machine.name
      ? hostChecks
      : hostChecks.map((check) => ({ ...check, check: `${check.check} on ${name}` }));
  });
  return (await Promise.all(checks)).flat();
}

/** A proxy's self-test passes even while it is down, so this also reads each of its routes. */
export async function proxyChecks({ fleet }: Context, hosts: Hosts): Promise<readonly DoctorCheck[]> {
  const checks: DoctorCheck[] = [];
  for (const bound of fleet.last.fleet.bindings.values()) {
    const route = compileRoute(bound, undefined);
    if (route?.proxy === undefined) continue;
    const served = await hosts.on(bound.binding.node).route.read(route.name).catch(unlessSilent);
    if (served === undefined || served.kind === 'absent') continue;
    const amiss = served.kind === 'seen' ? served.value.amiss : ({ ...served, kind: 'unreachable' } as const);
    if (amiss === undefined) continue;
    const { remedy } = catalogue[`proxy-${amiss.kind}`];
    checks.push({ check: `route ${route.name}`, verdict: 'bad', detail: amiss.because, remedy });
  }
  return checks;
}
