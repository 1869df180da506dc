// Compares the protections that a compose file declares for other proxies with those of its websites. Pure.
import { BlockList, isIP } from 'node:net';
import type { DeclaredProtection, DeclaredRoute } from '@idunn/schemas';
import type { ProjectContract, RouteContract } from '../model/plan.ts';
import { isUnderPrefix, websitesOf } from '../model/websites.ts';

/** Where a website leads, and which requests it gets. */
export interface WebsitePlace {
  readonly service: string;
  readonly port: number | null;
  /** Its domains. A website without any has one word that it shares with those on the same port. */
  readonly names: readonly string[];
  /** Empty if it has every path. */
  readonly prefixes: readonly string[];
}

export interface ProtectedWebsite extends WebsitePlace {
  /** The name of a further website. */
  readonly website?: string | undefined;
  /** Also true for a login at the dashboard. */
  readonly hasPassword: boolean;
  readonly allow?: readonly string[] | undefined;
}

/** A protection that the file declares, and that a visitor would not meet. */
export interface DroppedProtection extends DeclaredProtection {
  readonly by: string;
  readonly service: string;
  /** The grant that waives it. */
  readonly grant: string;
  /** The further website that lacks it. */
  readonly website?: string | undefined;
  /** The project's own proxy that checks the addresses, but sees only that of Idunn's router. */
  readonly proxy?: string | undefined;
}

/** An address from which Docker's bridge, and so the router, may reach a container. */
const BRIDGE_ADDRESSES = ['172.17.0.1', '172.31.0.1', '192.168.0.1'];

export const waiverOf = (service: string, { kind }: DeclaredProtection): string =>
  `unprotected:${service}:${kind.replaceAll(/[^\w.@-]/g, '_').slice(0, 64)}`;

/** Whether one of the ranges includes all of this address or range. */
export function isWithin(range: string, ranges: readonly string[]): boolean {
  const parse = (text: string) => {
    const [address = '', bits] = text.split('/');
    const family = isIP(address) === 4 ? 'ipv4' : 'ipv6';
    return { address, family, bits: Number(bits ?? (family === 'ipv4' ? 32 : 128)) } as const;
  };
  const inner = parse(range);
  return ranges.map(parse).some(({ address, family, bits }) => {
    const list = new BlockList();
    list.addSubnet(address, bits, family);
    return family === inner.family && bits <= inner.bits && list.check(inner.address, family);
  });
}

/**
 * The protections that the file declares for any request which this website gets. `all` are the project's websites,
 * since one with a longer prefix takes its paths away.
 */
export function protectionsAt(
  routes: readonly DeclaredRoute[],
  website: WebsitePlace,
  all: readonly WebsitePlace[],
): readonly (DeclaredProtection & { readonly by: string })[] {
  const own = routes.filter(
    ({ service, port, redirectsTo }) =>
      service === website.service && redirectsTo === undefined && (port ?? website.port) === (website.port ?? port),
  );
  const prefixes = website.prefixes.length === 0 ? [''] : website.prefixes;
  const longer = all
    .filter((other) => other !== website && website.names.every((name) => other.names.includes(name)))
    .flatMap((other) => other.prefixes);
  const isServed = (path: string): boolean =>
    prefixes.some(
      (mine) =>
        isUnderPrefix(path, mine) && !longer.some((one) => isUnderPrefix(path, one) && !isUnderPrefix(mine, one)),
    );
  const paths = [...new Set([...prefixes, ...own.map(({ path }) => path).filter(isServed)])];

  const domains = [...new Set(own.map(({ domain }) => domain))];
  const found = paths.flatMap((path) => {
    const routesAt = (domain: string | null): readonly DeclaredRoute[] => routesFor(own, domain, path);
    const named = domains.filter((domain) => domain !== null && website.names.includes(domain)).flatMap(routesAt);
    if (named.some(isWhole)) return named;
    // Where the file does not serve a path under this name, it may be as open as under any name that serves all of it.
    const others = domains.map(routesAt);
    return [...named, ...(leastProtected(others.filter((routes) => routes.some(isWhole))) ?? others.flat())];
  });
  if (found.length > 0) return protectionsOf(found);
  // A route that strips its path leads to the whole container, so its protections count under any other path too.
  const ofContainer = [...Map.groupBy(own, ({ domain, path }) => `${domain}${path}`).values()].filter((twins) =>
    twins.some(({ path, stripsPath }) => path === '' || stripsPath),
  );
  return protectionsOf(leastProtected(ofContainer) ?? []);
}

/** A partial route may get only a few requests, such as one path's, so it shows nothing to be open. */
const isWhole = ({ isPartial }: DeclaredRoute): boolean => !isPartial;

/** The routes that may get a request: those with the longest prefix, and every partial one. */
function routesFor(routes: readonly DeclaredRoute[], domain: string | null, path: string): readonly DeclaredRoute[] {
  const matching = routes.filter((one) => [null, domain].includes(one.domain) && isUnderPrefix(path, one.path));
  const longest = Math.max(...matching.map((one) => (one.isPartial ? 0 : one.path.length)));
  return matching.filter((one) => one.isPartial || one.path.length === longest);
}

const leastProtected = (choices: readonly (readonly DeclaredRoute[])[]): readonly DeclaredRoute[] | undefined =>
  choices.toSorted((one, other) => protectionsOf(one).length - protectionsOf(other).length)[0];

function protectionsOf(routes: readonly DeclaredRoute[]): readonly (DeclaredProtection & { readonly by: string })[] {
  const all = routes.flatMap(({ by, protections }) => protections.map((protection) => ({ ...protection, by })));
  // A rule's `ClientIP(a) || ClientIP(b)` arrives as two routes, and either address may connect.
  const clients = all.flatMap(({ kind, allow = [] }) => (kind === 'clientip' ? allow : []));
  const merged = all.map((one) =>
    one.kind === 'clientip' && one.allow ? { ...one, allow: [...new Set(clients)] } : one,
  );
  return [...new Map(merged.map((one) => [`${one.kind} ${one.allow?.join()}`, one])).values()];
}

/** A list of addresses needs one that is no wider. Idunn's password stands in for any other protection. */
const isEnforced = ({ allow }: DeclaredProtection, website: ProtectedWebsite): boolean =>
  allow === undefined ? website.hasPassword : (website.allow?.every((range) => isWithin(range, allow)) ?? false);

/** The declared protections that these websites do not enforce, each once. */
export function droppedProtections(
  routes: readonly DeclaredRoute[],
  websites: readonly ProtectedWebsite[],
): readonly DroppedProtection[] {
  const direct = websites.flatMap((one) =>
    protectionsAt(routes, one, websites)
      .filter((protection) => !isEnforced(protection, one))
      .map((protection) => ({ ...protection, service: one.service, website: one.website })),
  );
  // The project's own proxy enforces its logins. But to its address lists, every visitor comes from Docker's bridge.
  const blind = routes.flatMap(({ by, service, proxy, protections }) => {
    const inFront = websites.filter((one) => one.service === proxy);
    const admitsAll = ({ allow = [] }: DeclaredProtection) => BRIDGE_ADDRESSES.some((one) => isWithin(one, allow));
    const isChecked = inFront.length > 0 && inFront.every(({ allow }) => allow !== undefined);
    if (proxy === undefined || isChecked) return [];
    return protections.filter(admitsAll).map((one) => ({ ...one, by, service, proxy, website: inFront[0]?.website }));
  });
  const all = [...direct, ...blind].map((one) => ({ ...one, grant: waiverOf(one.service, one) }));
  return [...Map.groupBy(all, ({ grant }) => grant).values()].flatMap((same) => same.slice(0, 1));
}

/** The websites of a plan, or of a binding that is about to become one. */
export function protectedWebsites(
  route: RouteContract | null,
  project: Pick<ProjectContract, 'website' | 'websites'>,
): readonly ProtectedWebsite[] {
  return websitesOf(route).flatMap((routed) => {
    const { website, listen, names, nameRedirects = {}, prefixes = [], password, login, allow } = routed;
    const backend = website === undefined ? project.website : project.websites?.[website];
    if (!backend) return [];
    const served = names.length === 0 ? [`:${listen.port}`] : names.filter((name) => !(name in nameRedirects));
    const { service, port } = backend;
    return { website, service, port, names: served, prefixes, hasPassword: (password ?? login) !== undefined, allow };
  });
}
