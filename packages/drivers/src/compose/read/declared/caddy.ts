// Reads the websites of Caddy: from caddy-docker-proxy's labels, or from the Caddyfile of a container. Pure.
import { isUnderPrefix, listIn } from '@idunn/config';
import type { DeclaredRoute } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';
import { readSite, type SiteReading } from './caddy-site.ts';
import { caddyLabels, type Directive } from './caddyfile.ts';
import { domainIn, dropped, joined, labelsOf, type ProxyReading, portIn } from './reading.ts';

const BY = 'Caddy';
/** The global options that change nothing for visitors. */
const HARMLESS_OPTIONS = ['email', 'admin', 'debug', 'log'];

type Backend = Pick<DeclaredRoute, 'service' | 'port'>;

const isSnippet = ({ words: [first = ''] }: Directive): boolean => first.startsWith('(');
const isSite = (directive: Directive): boolean => directive.words.length > 0 && !isSnippet(directive);
const snippetsIn = (blocks: readonly Directive[]) =>
  new Map(blocks.filter(isSnippet).map((snippet) => [snippet.words[0] ?? '', snippet]));

export function readCaddyLabels(model: ComposeModel): ProxyReading {
  const all = Object.entries(model.services).map(([name, service]) => [name, caddyLabels(labelsOf(service))] as const);
  const snippets = snippetsIn(all.flatMap(([, blocks]) => blocks));
  const sites = all.flatMap(([owner, blocks]) =>
    blocks.filter((block) => !isSnippet(block)).map((block) => ({ owner, block, site: readSite(block, snippets) })),
  );
  // caddy-docker-proxy merges the sites that have the same addresses, so one container's login guards the others too.
  const merged = Map.groupBy(sites, ({ block }) => addressesOf(block).join());
  const readings = sites.map(({ owner, block, site }) => {
    const twins = isSite(block) ? merged.get(addressesOf(block).join()) : undefined;
    const protections = twins?.flatMap((twin) => twin.site.protections) ?? site.protections;
    return readBlock(model, owner, block, { ...site, protections });
  });
  return withRedirects(readings);
}

/** `owner` is the container that runs this Caddyfile. */
export function readCaddyfile(model: ComposeModel, owner: string, blocks: readonly Directive[]): ProxyReading {
  const rest = blocks.filter((block) => !isSnippet(block));
  return withRedirects(rest.map((block) => readBlock(model, owner, block, readSite(block, snippetsIn(blocks)))));
}

/** Caddy redirects HTTP to HTTPS for each site that has a name and does not say `http://`. */
export function hasAutomaticHttps(blocks: readonly Directive[]): boolean {
  const options = blocks.filter(({ words }) => words.length === 0).flatMap(({ block }) => block);
  if (options.some(({ words }) => words[0] === 'auto_https' && /off|disable_redirects/.test(words.join(' '))))
    return false;
  return blocks.filter(isSite).some((site) => addressesOf(site).some((one) => !/^http:|^:|:80$/.test(one)));
}

const addressesOf = ({ words }: Directive): readonly string[] => listIn(words.join(' '));

interface BlockReading extends ProxyReading {
  /** The domains of a site that only redirects, each with the domain to which it does. */
  readonly redirects: readonly (readonly [from: string, to: string])[];
}

function readBlock(model: ComposeModel, owner: string, block: Directive, site: SiteReading): BlockReading {
  const lost = [...site.lost].filter((name) => isSite(block) || !HARMLESS_OPTIONS.includes(name));
  const unread = lost.map((name) =>
    dropped(['caddy', owner, name], `Idunn does not apply what ${owner} tells Caddy with ${name}.`),
  );
  // `:80` is every name. Any other address that is no domain is a pattern, a path or a port of its own.
  const hosts = addressesOf(block).map((one) => one.replace(/^https?:\/\//, '').replace(/:(?:80|443)$/, ''));
  const places = hosts.map((host) => ({ domain: domainIn(host), isPartial: host !== '' && domainIn(host) === null }));
  const { redirectsTo } = site;
  if (redirectsTo !== undefined && places.every(({ domain }) => domain !== null))
    return { routes: [], unread, redirects: places.map(({ domain }) => [String(domain), redirectsTo]) };

  const backends = site.proxies.map(({ upstream }) => backendOf(model, owner, upstream));
  const routes = places.flatMap((place) => routesOf(site, backends, owner).map((route) => atPlace(route, place)));
  // Labels that only protect, with no site or upstream, are meant to be merged with those of a tool such as Coolify.
  if (routes.length === 0 && site.protections.length > 0) {
    const protections = site.protections.map(({ protection }) => protection);
    routes.push({ by: BY, service: owner, port: null, domain: null, path: '', protections, isPartial: true });
  } else if (routes.some(({ isPartial }) => isPartial) || redirectsTo !== undefined || block.words[0] === 'import')
    unread.push(
      dropped(
        ['caddy', owner, hosts[0] || 'site'],
        `Idunn cannot follow all of the site ${hosts[0]} that ${owner} gives Caddy, and proposes only the rest.`,
      ),
    );
  return { routes, unread, redirects: [] };
}

const atPlace = (route: DeclaredRoute, place: { domain: string | null; isPartial: boolean }): DeclaredRoute => ({
  ...route,
  domain: place.domain,
  ...(place.isPartial && { isPartial: true }),
});

/** A route for each `reverse_proxy`, and one for each protected path below it. */
function routesOf(site: SiteReading, backends: readonly (Backend | null)[], owner: string): readonly DeclaredRoute[] {
  return site.proxies.flatMap((proxy, at) => {
    const isShadowed = (path: string): boolean =>
      site.proxies.some(
        (one) => !one.isPartial && one.path.length > proxy.path.length && isUnderPrefix(path, one.path),
      );
    const below = site.protections
      .map(({ path }) => path)
      .filter((one) => isUnderPrefix(one, proxy.path) && !isShadowed(one));
    // A website strips its whole prefix, so a stripping one cannot have a part of its own. It is protected as a whole.
    return [...new Set([proxy.path, ...(proxy.stripsPath ? [] : below)])].map((path): DeclaredRoute => {
      const applying = site.protections.filter(
        (one) => isUnderPrefix(path, one.path) || (proxy.stripsPath && below.includes(one.path)),
      );
      return {
        by: BY,
        ...(backends[at] ?? { service: owner, port: null }),
        domain: null,
        path,
        ...([proxy, ...applying].some((one) => one.path === path && one.isText) && { matchesText: true }),
        ...(proxy.stripsPath && path !== '' && { stripsPath: true }),
        protections: applying.map(({ protection }) => protection),
        ...((proxy.isPartial || backends[at] === null) && { isPartial: true }),
      };
    });
  });
}

/** The container behind `{{upstreams 80}}` or `app:80`. `null` if it is none of the project's, or wants TLS. */
function backendOf({ services }: ComposeModel, owner: string, upstream: string): Backend | null {
  const own = /^\{\{\s*upstreams(?:\s+http)?(?:\s+(\d+))?\s*\}\}$/.exec(upstream);
  if (own !== null) return { service: owner, port: portIn(own[1] ?? '80') };
  const [, host, port = '80'] = /^(?:http:\/\/)?([\w.-]+)(?::(\d+))?$/.exec(upstream) ?? [];
  const found = Object.entries(services).find(([name, one]) => host && [name, one.container_name].includes(host));
  return found === undefined ? null : { service: found[0], port: portIn(port) };
}

/** Makes each site that only redirects a further name of the site to which it does. */
function withRedirects(readings: readonly BlockReading[]): ProxyReading {
  const { routes } = joined(readings);
  const redirects = readings.flatMap((one) => one.redirects);
  return joined([
    ...readings,
    ...redirects.map(([from, to]) => {
      const route = routes.find(({ domain, path }) => domain === to && path === '');
      if (route !== undefined) return { routes: [{ ...route, domain: from, redirectsTo: to }], unread: [] };
      const text = `Idunn does not apply Caddy’s redirect from ${from} to ${to}.`;
      return { routes: [], unread: [dropped(['caddy', 'redir', from], text)] };
    }),
  ]);
}
