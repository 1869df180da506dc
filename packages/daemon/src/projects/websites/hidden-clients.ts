import type { Binding } from '@idunn/config';
import type { TrafficPort } from '@idunn/host';
import { acceptFlags, consentTo, type Outcome, ok } from '@idunn/kernel';

const CONSENT = consentTo('hidden-clients');

/** A sentence if the project's containers take strangers for local clients. Nobody can answer for a preview. */
export async function hiddenClients(
  { target, accept, preview_of }: Pick<Binding, 'target' | 'accept' | 'preview_of'>,
  traffic: Pick<TrafficPort, 'hidingPorts'> | undefined,
): Promise<Outcome<readonly string[]>> {
  if (accept?.includes(CONSENT) || preview_of !== undefined || traffic?.hidingPorts === undefined) return ok([]);
  const ports = await traffic.hidingPorts(target);
  if (!ports.ok) return ports;
  if (ports.value.length === 0) return ok([]);
  return ok([
    `${target} sees a private address for every client of port ${ports.value.join(', ')}, so it may trust strangers ` +
      `as local. If it trusts no address: idunn up ${target} ${acceptFlags([CONSENT])}`,
  ]);
}
