// Decides whether a ticket may be sent to an origin. Anybody can link to `/visit`, so the origin is input. Pure.

import type { RoutedWebsite } from '@idunn/config';

const LOOPBACK = ['localhost', '127.0.0.1', '::1'];

export interface KnownHosts {
  /** The addresses and names of the website's machine. */
  readonly ofMachine: readonly string[];
  /** The exact names of all websites and of the dashboard. The router prefers these to a wildcard. */
  readonly taken: readonly string[];
  /** The websites that listen on port 443 of that machine. */
  readonly onHttpsPort: readonly Pick<RoutedWebsite, 'names'>[];
}

/** Whether a browser that opens the origin reaches this website, and no other. */
export function isOriginOf(
  { names, listen, tls }: Pick<RoutedWebsite, 'names' | 'listen' | 'tls'>,
  origin: string,
  { ofMachine, taken, onHttpsPort }: KnownHosts,
): boolean {
  const url = URL.parse(origin);
  if (url?.origin !== origin) return false;
  const host = url.hostname.replaceAll(/[[\]]/g, '');
  const isDirect = origin === URL.parse(`${tls === null ? 'http' : 'https'}://${url.hostname}:${listen.port}`)?.origin;
  // A website without names answers for every host, even for an attacker's.
  if (names.length === 0) return isDirect && [listen.host, ...LOOPBACK, ...ofMachine].includes(host);

  const wildcard = host.replace(/^[^.]+\./, '*.');
  const isUnderWildcard = names.includes(wildcard) && !taken.includes(host);
  // A proxy or a port forward may stand before the router. But another website on that port would get the ticket.
  const isAnswered = onHttpsPort.some(
    (one) => one.names.length === 0 || one.names.includes(host) || one.names.includes(wildcard),
  );
  const isForwarded = origin === `https://${url.hostname}` && !isAnswered;
  return (names.includes(host) || isUnderWildcard) && (isDirect || isForwarded);
}
