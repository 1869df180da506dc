// Lists the addresses under which visitors know a service. The copy gets a host name for each. Pure.
import { isIP } from 'node:net';
import { prefixFor, type RouteContract, type RoutedWebsite, rewrittenTarget, websitesOf } from '@idunn/config';

/** A browser follows twenty redirects, and entering a copy under a public domain takes one for each address. */
export const SITES_LIMIT = 16;
const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/;

/** One origin of the live service. */
export interface LiveSite {
  readonly origin: string;
  /** Each way in which the app may write this site's host and port. */
  readonly authorities: readonly string[];
  /** The websites under this origin. They differ in their path prefixes. */
  readonly websites: readonly RoutedWebsite[];
}

/** For a website without names: the host that most of its visitors asked for. */
export type VisitedHost = (website: string | undefined) => string | undefined;

const isLoopback = (hostname: string): boolean => LOOPBACK.test(hostname);

/** Whether a browser that reaches this origin also reaches its port under the names below `.localhost`. */
export function isLocalOrigin(origin: string): boolean {
  const { protocol, hostname } = new URL(origin);
  return protocol === 'http:' && isLoopback(hostname);
}

export function liveSitesOf(route: RouteContract | null, visited: VisitedHost): readonly LiveSite[] {
  const each = websitesOf(route).flatMap((website) =>
    website.names.length === 0 ? namelessSite(website, visited(website.website)) : namedSites(website),
  );
  return [...Map.groupBy(each, ({ origin }) => origin)].slice(0, SITES_LIMIT).map(([origin, same]) => ({
    origin,
    authorities: [...new Set(same.flatMap(({ authorities }) => authorities))],
    websites: same.flatMap(({ websites }) => websites),
  }));
}

function namedSites(website: RoutedWebsite): LiveSite[] {
  const { names, nameRedirects = {}, listen, tls } = website;
  const served = names.filter((name) => nameRedirects[name] === undefined);
  const exact = served.filter((name) => !name.startsWith('*'));
  return (exact.length > 0 ? exact : served.map((name) => name.replace('*', 'www'))).map((name) => {
    const aliases = [name, ...names.filter((other) => nameRedirects[other] === name)];
    return {
      origin: new URL(`${tls === null ? 'http' : 'https'}://${name}:${listen.port}`).origin,
      // A port forward or a proxy may stand before the router, so the app may know the name without the port.
      authorities: aliases.flatMap((alias) => [alias, `${alias}:${listen.port}`]),
      websites: [website],
    };
  });
}

function namelessSite(website: RoutedWebsite, visited: string | undefined): LiveSite {
  const { listen, tls } = website;
  const own = isIP(listen.host) === 6 ? `[${listen.host}]` : listen.host;
  const fallback = ['0.0.0.0', '[::]'].includes(own) ? 'localhost' : own;
  const host = URL.parse(`http://${visited ?? ''}`)?.hostname ?? fallback;
  // A domain reaches a port on loopback only through the operator's own proxy, which most likely serves HTTPS.
  const isBehindProxy = isLoopback(own) && !isLoopback(host);
  const { origin, host: authority } = new URL(
    isBehindProxy ? `https://${host}` : `${tls === null ? 'http' : 'https'}://${host}:${listen.port}`,
  );
  const direct = [host, own, 'localhost', '127.0.0.1'].map((name) => `${name}:${listen.port}`);
  return { origin, authorities: [authority, ...direct], websites: [website] };
}

export interface CopyDestination {
  readonly website: string | undefined;
  /** The path and query as the app gets them. */
  readonly url: string;
  readonly strippedPrefix: string | null;
}

/** Routes a request as the router would. `null` if its path belongs to another service. */
export function destinationOf({ websites }: LiveSite, url: string): CopyDestination | null {
  const [path = ''] = url.split('?');
  const [match] = websites
    .flatMap((website) => {
      const prefix = prefixFor(website, path);
      return prefix === undefined ? [] : { website, prefix };
    })
    .toSorted((a, b) => b.prefix.length - a.prefix.length);
  if (match === undefined) return null;
  const { website, stripPrefix } = match.website;
  const strippedPrefix = stripPrefix === true ? match.prefix : null;
  return { website, url: rewrittenTarget(match.website, match.prefix, url), strippedPrefix };
}

/** The path at which a visitor begins. */
export const startPathOf = (site: LiveSite): string =>
  destinationOf(site, '/') === null ? `${site.websites[0]?.prefixes?.[0] ?? ''}/` : '/';
