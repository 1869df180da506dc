import { probeAddress } from '@idunn/attendant';
import type { ExternalProbe } from '@idunn/config';

/** Why a provider outside the fleet is not healthy; `null` if it is. No answer's body is shown. */
export async function probeExternal({ address, timeoutMs, ...asked }: ExternalProbe): Promise<string | null> {
  const probe = asked.kind === 'tcp' ? asked : { ...asked, method: 'GET', body: null };
  const { good, said } = await probeAddress({ probe, endpoint: address, timeoutMs });
  return good ? null : said;
}
