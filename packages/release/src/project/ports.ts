// Checks during planning that the TCP ports which a Compose project publishes are free. The router takes those ports
// only after the old containers have stopped, which is too late to find a clash.

import {
  type AnyPlan,
  addressName,
  type BindingDocument,
  boundGrants,
  type Fleet,
  grantedPorts,
  type HostFacts,
  type ListenAddress,
  listenAddresses,
  type PublishedPort,
} from '@idunn/config';
import { projectOf } from '@idunn/config/model/project';
import { type Refusal, refusal } from '@idunn/kernel';
import type { ReleaseServicePorts } from '../service/ports.ts';

/** An address that is assigned to a service of the fleet, whether or not the service runs now. */
export interface UsedAddress {
  readonly target: string;
  readonly listen: ListenAddress;
}

/** Whether two listeners on one port would clash. */
export const hostsOverlap = (one: string, other: string): boolean =>
  one === other || [one, other].some((host) => host === '0.0.0.0' || host === '::');

/** The addresses of the routes on one machine, and the ports that its projects publish. A removed service has none. */
export async function usedAddresses(
  { bindings }: Fleet,
  node: string,
  { served, isRemoved }: Pick<ReleaseServicePorts, 'served' | 'isRemoved'>,
): Promise<readonly UsedAddress[]> {
  const used: UsedAddress[] = [];
  for (const { binding } of bindings.values()) {
    if (binding.node !== node || (await isRemoved?.(binding.target))) continue;
    const last = binding.compose && (await served(binding.target));
    const published = (last && projectOf(last.plan.launch)?.ports.map(({ listen }) => listen)) ?? [];
    for (const listen of [...listenAddresses(binding), ...published]) used.push({ target: binding.target, listen });
  }
  return used;
}

export const publishedPortsOf = ({ launch }: AnyPlan): readonly PublishedPort[] => projectOf(launch)?.ports ?? [];

/** The addresses that these bindings have or may publish. A member of a region may have to run all of them at once. */
export const grantedAddresses = (bindings: readonly BindingDocument[]): readonly UsedAddress[] =>
  bindings.flatMap(({ binding }) =>
    [...listenAddresses(binding), ...grantedPorts(boundGrants(binding))].map((listen) => ({
      target: binding.target,
      listen,
    })),
  );

/**
 * Returns a refusal if a port that the project publishes is taken. `barred` lists the addresses that other programs
 * occupy. `used` lists the addresses of the fleet's services, because `barred` cannot show for which service the router
 * listens. Pure.
 */
export function whyPortTaken(
  target: string,
  ports: readonly PublishedPort[],
  used: readonly UsedAddress[],
  barred: HostFacts['barred'] = {},
): Refusal | null {
  for (const { service, listen } of ports) {
    const users = used
      .filter((one) => one.listen.port === listen.port && hostsOverlap(one.listen.host, listen.host))
      .map((one) => one.target);
    // A project that already has the port keeps it, even if another binding has named the port since.
    const other = users.includes(target) ? undefined : users[0];
    const because = other === undefined ? barred[addressName(listen)]?.because : `the service ${other} has that port`;
    if (because === undefined) continue;
    const free = other === undefined ? 'End that program' : `Give ${other} another port`;
    return refusal('port-taken', `${service} publishes port ${listen.port}, but ${because}.`, {
      remedy: `${free}, or change or remove port ${listen.port} of ${service} in the compose file.`,
    });
  }
  return null;
}
