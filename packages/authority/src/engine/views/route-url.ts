import type { RouteContract } from '@idunn/config';

type Reached = Pick<RouteContract, 'listen' | 'names' | 'prefixes' | 'protocol' | 'tls'>;

/** A route's URL for clients. Uses the first name without a wildcard, or else the listen address. */
export function urlOf({ listen, names, prefixes, protocol, tls }: Reached, isInCluster = false): string {
  const scheme = protocol === 'tcp' ? 'tcp' : tls === null ? 'http' : 'https';
  const address = listen.host.includes(':') ? `[${listen.host}]` : listen.host;
  const host = names.find((name) => !name.startsWith('*')) ?? names[0] ?? address;
  // Behind a cluster's ingress the URL has no port, because the ingress does not answer on the Service's port.
  const hasIngress = names.length > 0 && isInCluster;
  const isDefault = (scheme === 'http' && listen.port === 80) || (scheme === 'https' && listen.port === 443);
  return `${scheme}://${host}${isDefault || hasIngress ? '' : `:${listen.port}`}${prefixes?.[0] ?? ''}`;
}
