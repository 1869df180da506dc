import { isIP } from 'node:net';
import type { ListenAddress } from '@idunn/config';
import { isPrivateAddress, type Outcome, ok, refusal, refused } from '@idunn/kernel';

/**
 * Parses `IP:PORT` or `[IP]:PORT`. A host name is refused, because it could resolve to a public address at any time.
 */
export function privateAddress(text: string): Outcome<ListenAddress> {
  const [, wide, narrow, digits] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = wide ?? narrow ?? '';
  const port = Number(digits);
  const not = (what: string): Outcome<never> => refused(refusal('router-address-not-private', `${text} is ${what}.`));
  if (isIP(host) === 0 || port < 1 || port > 65_535) return not('not an IP address with a port');
  return isPrivateAddress(host) ? ok({ host, port }) : not('not in a private network');
}
