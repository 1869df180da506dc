// Groups the routes that a compose file declares for other proxies into the websites that Idunn proposes. Pure.
import { isWithin, protectionsAt, waiverOf } from '@idunn/config';
import type { DeclaredRoute, ProjectSurvey, ProposedWebsite } from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import { speaksHttp } from '../compose/roles.ts';

export type SurveyedProject = DeepReadonly<Pick<ProjectSurvey, 'services' | 'declared' | 'template'>>;
type Route = DeepReadonly<DeclaredRoute>;

export const serviceIn = ({ to }: Pick<ProposedWebsite, 'to'>): string => to.replace(/:.*/, '');
export const portIn = ({ to }: Pick<ProposedWebsite, 'to'>): number | null => Number(to.split(':')[1]) || null;
export const servedNames = ({ names, nameRedirects = {} }: ProposedWebsite): readonly string[] =>
  names.filter((name) => !Object.hasOwn(nameRedirects, name));
export const needsProtection = ({ allow, passwordFor }: ProposedWebsite): boolean =>
  (allow ?? passwordFor) !== undefined;

const destinationOf = ({ service, port }: Route): string => (port === null ? service : `${service}:${port}`);

/** The websites of the routes that Idunn has read in full, and that none of the project's own proxies applies. */
export function declaredWebsites({ services, declared }: SurveyedProject): readonly ProposedWebsite[] {
  const runs = ({ service }: Route): boolean => services.some(({ name, isOneOff }) => name === service && !isOneOff);
  // Some templates use a site's variable only to get a host name, such as for a mail server.
  const isHttp = ({ site, port }: Route): boolean => site === undefined || speaksHttp(port ?? undefined);
  const usable = (declared?.routes ?? []).filter((one) => !one.isPartial && !one.proxy && runs(one) && isHttp(one));
  const routes = withEachDomain(usable);
  const served = routes.filter(({ redirectsTo }) => redirectsTo === undefined);

  // Two routers often say the same, for HTTP and for HTTPS. If they disagree, the first one gets the address.
  const addresses = Map.groupBy(served, ({ site, domain, path }) => JSON.stringify([site, domain, path]));
  const merged = [...addresses.values()].flatMap(([first, ...twins]) => {
    const kinds = [first, ...twins].flatMap((one) => one?.protections ?? []).map(({ kind, allow }) => [kind, allow]);
    return first ? { route: first, protections: [...new Set(kinds.map(String))].toSorted() } : [];
  });
  const groups = Map.groupBy(merged, ({ route, protections }) =>
    JSON.stringify([
      destinationOf(route),
      route.site,
      route.path,
      route.matchesText,
      route.stripsPath,
      route.addsPath,
      protections,
    ]),
  );

  const websites: ProposedWebsite[] = [];
  for (const [{ route } = { route: undefined }, ...others] of groups.values()) {
    if (route === undefined) continue;
    const names = [route, ...others.map((one) => one.route)].flatMap(({ domain }) => domain ?? []);
    const redirects = routes.flatMap(({ domain, redirectsTo: to, path }) =>
      domain !== null && to !== undefined && names.includes(to) && path + route.path === '' ? [[domain, to]] : [],
    );
    const nameRedirects = Object.fromEntries(redirects.filter(([from]) => served.every((one) => one.domain !== from)));
    const prefixes = route.path === '' ? [] : [route.path];
    websites.push({
      to: destinationOf(route),
      names: [...names, ...Object.keys(nameRedirects)],
      ...(Object.keys(nameRedirects).length > 0 && { nameRedirects }),
      prefixes,
      ...(route.matchesText && { matchesText: true }),
      ...(route.stripsPath && { stripsPrefix: true }),
      ...(route.addsPath && { addsPrefix: route.addsPath }),
      site: route.site ?? siteAmong(websites, names, prefixes),
    });
  }
  return withoutRepeats(websites);
}

/**
 * A rule without a host matches every domain. Coolify's variable for a container that also has labels adds nothing, so
 * it goes.
 */
function withEachDomain(routes: readonly Route[]): readonly Route[] {
  const domains = [...new Set(routes.flatMap(({ domain, redirectsTo }) => (redirectsTo ? [] : (domain ?? []))))];
  const labelled = routes.filter(({ site }) => site === undefined);
  const hostless = labelled.filter(({ domain }) => domain === null);
  return [
    ...routes.filter(({ site, service }) => site !== undefined && labelled.every((one) => one.service !== service)),
    ...labelled.filter(({ domain }) => domain !== null),
    ...hostless.flatMap((route) => (domains.length === 0 ? route : domains.map((domain) => ({ ...route, domain })))),
  ];
}

/** Websites that share a domain share a site, so that their paths stay together on a port too. */
function siteAmong(earlier: readonly ProposedWebsite[], names: readonly string[], prefixes: readonly string[]): string {
  const site = earlier.find((one) => one.names.some((name) => names.includes(name)))?.site ?? names[0] ?? '';
  const isTaken = earlier.some((one) => one.site === site && String(one.prefixes) === String(prefixes));
  return isTaken ? `${names[0]}${prefixes[0] ?? ''} ${earlier.length}` : site;
}

/** A template may have two variables for one port of one container. That is one website. */
const withoutRepeats = (websites: readonly ProposedWebsite[]): readonly ProposedWebsite[] =>
  websites.filter(
    (one, at) =>
      one.names.length > 0 ||
      websites.findIndex(({ to, prefixes }) => to === one.to && String(prefixes) === String(one.prefixes)) === at,
  );

/** Gives each website the protections that the file declares for it, except those that `grants` waive. */
export function withProtections(
  websites: readonly ProposedWebsite[],
  { declared }: SurveyedProject,
  grants: readonly string[] = [],
): readonly ProposedWebsite[] {
  const routes = structuredClone(declared?.routes ?? []) as DeclaredRoute[];
  const places = websites.map((website) => {
    const names = website.names.length > 0 ? servedNames(website) : [`:${website.site}`];
    return { website, service: serviceIn(website), port: portIn(website), names, prefixes: website.prefixes };
  });
  return places.map((place) => {
    const protections = protectionsAt(routes, place, places).filter(
      (one) => !grants.includes(waiverOf(place.service, one)),
    );
    const lists = protections.flatMap(({ allow }) => (allow === undefined ? [] : [allow]));
    // A visitor must pass every list. Ranges are nested or apart, so what all lists admit is among their ranges.
    const allow = [...new Set(lists.flat())].filter((range) => lists.every((list) => isWithin(range, list)));
    const passwordFor = protections.flatMap((one) => (one.allow === undefined ? one.kind : []));
    const { website } = place;
    return {
      ...website,
      ...(allow.length > 0 && { allow }),
      ...(passwordFor.length > 0 && { passwordFor: [...new Set([...(website.passwordFor ?? []), ...passwordFor])] }),
    };
  });
}
