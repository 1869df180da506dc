// Checks whether a domain's DNS records point to the server, and says which record to create.

import { Resolver } from 'node:dns/promises';
import { isIPv6 } from 'node:net';
import type { CertificateAnswer } from '@idunn/client';
import { type Binding, isClusterBinding } from '@idunn/config';
import type { Hosts } from '../../hosts/machines/hosts.ts';

export interface DnsCheck {
  /** `here`: every address is this server's. `missing`: the name has none. `unknown`: anything else. */
  readonly verdict: 'here' | 'missing' | 'unknown';
  readonly addresses: readonly string[];
  /** What was found, and which record to create, in sentences. */
  readonly detail: string;
}

const LOOKUP = { timeout: 1_500, tries: 2 };
/** Loopback, link-local, and the ranges of RFC 1918, 6598 and 4193. */
const PRIVATE =
  /^(?:(?:10|127|169\.254|192\.168|172\.(?:1[6-9]|2\d|3[01])|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\.|f[c-e]|::1$)/;

/** The machine's addresses at which a listener on `listenHost` can be reached. */
const servedAddresses = (addresses: readonly string[], listenHost: string): readonly string[] =>
  addresses.filter((address) => [address, '::', isIPv6(address) ? '::' : '0.0.0.0'].includes(listenHost));

/**
 * A machine's IP addresses. The list is empty if the machine does not answer. It is also empty for a cluster, because
 * Idunn does not know its ingress.
 */
export async function machineAddresses(hosts: Hosts, binding: Binding): Promise<readonly string[]> {
  const port = isClusterBinding(binding) ? undefined : hosts.on(binding.node).certificates;
  return (await port?.addresses().catch(() => [])) ?? [];
}

/**
 * The address at which visitors most likely reach a port on 0.0.0.0: a public one, or else the first. The first is a
 * good guess because the machine lists its bridges last.
 */
export async function serverAddressOf(
  hosts: Hosts,
  binding: Binding,
): Promise<{ address: string; isPrivate: boolean } | undefined> {
  const served = servedAddresses(await machineAddresses(hosts, binding), '0.0.0.0');
  const address = served.find((one) => !PRIVATE.test(one)) ?? served[0];
  return address === undefined ? undefined : { address, isPrivate: PRIVATE.test(address) };
}

/**
 * Describes the DNS record that points a name to this server. Behind NAT no interface has the public address, so the
 * text `otherwise` takes its place.
 */
export function recordFor(
  serverAddresses: readonly string[],
  listenHost = '0.0.0.0',
  otherwise = 'the public address that your hosting provider shows',
): string {
  const publicAddresses = servedAddresses(serverAddresses, listenHost).filter((address) => !PRIVATE.test(address));
  const best = publicAddresses.find((one) => !isIPv6(one)) ?? publicAddresses[0] ?? otherwise;
  return `an ${isIPv6(best) ? 'AAAA' : 'A'} record that points to ${best}`;
}

/**
 * Compares a name's DNS records with the addresses of the server's interfaces. It asks DNS and not /etc/hosts, which
 * visitors do not see. `listenHost` is where the router listens for the name. Never throws.
 */
export async function checkDns(
  name: string,
  serverAddresses: readonly string[],
  { listenHost = '0.0.0.0', hasCertificate }: { listenHost?: string | undefined; hasCertificate?: boolean | undefined },
  resolver: Pick<Resolver, 'resolve4' | 'resolve6'> = new Resolver(LOOKUP),
): Promise<DnsCheck> {
  // No DNS server is asked for such a name (RFC 6761, 6.3).
  if (name.endsWith('.localhost')) {
    return { verdict: 'unknown', addresses: [], detail: `${name} leads each visitor to their own computer.` };
  }

  const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  const addresses = answers.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  const failure = answers
    .flatMap((one) => (one.status === 'rejected' ? String((one.reason as NodeJS.ErrnoException).code) : []))
    .find((code) => code !== 'ENOTFOUND' && code !== 'ENODATA');
  const [served, record] = [servedAddresses(serverAddresses, listenHost), recordFor(serverAddresses, listenHost)];
  const result = (verdict: DnsCheck['verdict'], detail: string): DnsCheck => ({ verdict, addresses, detail });
  if (failure !== undefined)
    return result('unknown', `Idunn could not look up ${name} (${failure}). Check that it has ${record}.`);
  if (addresses.length === 0) return result('missing', `${name} has no address in DNS. Create ${record}.`);

  const pointsTo = `${name} points to ${addresses.join(', ')}`;
  const others = addresses.filter((address) => !served.includes(address));
  if (others.length === 0) {
    const isPrivate = addresses.some((address) => PRIVATE.test(address));
    return result('here', `${pointsTo}, which is this server${isPrivate ? ', but only in its private network' : ''}.`);
  }
  // A certificate does not prove that DNS is right, because the records may have changed since it was ordered.
  if (hasCertificate && !addresses.some((address) => serverAddresses.includes(address))) {
    return result('unknown', `${pointsTo}. The name led to this server when it got its certificate.`);
  }
  const advice = others.every((address) => serverAddresses.includes(address))
    ? `Idunn listens on ${listenHost}, and not on ${others.join(', ')}. Delete that record, or listen on "::".`
    : `Idunn cannot tell whether ${others.length < addresses.length ? others.join(', ') : 'that'} leads to this ` +
      `server. Behind NAT or a proxy such as Cloudflare it may. Otherwise keep only ${record}.`;
  return result('unknown', `${pointsTo}. ${advice}`);
}

/**
 * Whether the certificate shows that the CA reached this server under the name. A wildcard certificate does not,
 * because the CA only reads a TXT record for it.
 */
export const provesAddress = (certificate: CertificateAnswer | null): boolean =>
  certificate?.valid === true && certificate.failure === null && Boolean(certificate.issued?.challenge);
