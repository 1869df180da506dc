import type { RouteContract, RouteWebsite } from '@idunn/schemas/plan-types';

/** Where visitors reach one website of a route, and who may. `website` is its name, and is omitted for the first. */
export type RoutedWebsite = Omit<RouteWebsite, 'name'> & { readonly website?: string };

/** The first website's key, where a list or a table needs one for each website. No further website has this name. */
export const FIRST_WEBSITE = '';

/** Whether a website of a binding or a plan has a password, a login or allowed addresses. */
export const isProtected = (website: { readonly [Key in 'password' | 'login' | 'allow']?: unknown }): boolean =>
  (website.password ?? website.login ?? website.allow) !== undefined;

/** Whether a website's prefix includes a path. It matches whole segments, and the empty prefix includes every path. */
export const isUnderPrefix = (path: string, prefix: string): boolean => `${path}/`.startsWith(`${prefix}/`);

type PathRules = Pick<RouteWebsite, 'prefixes' | 'matchAsText' | 'stripPrefix' | 'addPrefix'>;

/** Which paths a website gets, and how its app gets them. */
export const pathRulesOf = ({ prefixes, matchAsText, stripPrefix, addPrefix }: PathRules): PathRules => ({
  ...(prefixes && { prefixes }),
  ...(matchAsText && { matchAsText }),
  ...(stripPrefix && { stripPrefix }),
  ...(addPrefix && { addPrefix }),
});

/** The longest of a website's prefixes that includes a path. It is empty for a website that has every path. */
export const prefixFor = ({ prefixes = [''], matchAsText }: PathRules, path: string): string | undefined =>
  prefixes
    .filter((prefix) => (matchAsText ? path.startsWith(prefix) : isUnderPrefix(path, prefix)))
    .toSorted((one, other) => other.length - one.length)[0];

/** A path and its query as the app gets them. `prefix` is the one that has matched. */
export function rewrittenTarget({ stripPrefix, addPrefix = '' }: PathRules, prefix: string, target: string): string {
  if (stripPrefix !== true) return addPrefix + target;
  const rest = target.slice(prefix.length);
  return addPrefix + (rest[0] === '/' ? rest : `/${rest}`);
}

/** All websites of a route, beginning with the first. Code that reads a route's addresses, names or TLS uses this. */
export function websitesOf(route: RouteContract | null | undefined): readonly RoutedWebsite[] {
  if (route === null || route === undefined) return [];
  const { listen, names, nameRedirects, tls, redirect, password, login, allow } = route;
  const first: RoutedWebsite = {
    listen,
    names,
    tls,
    redirect,
    ...(nameRedirects && { nameRedirects }),
    ...pathRulesOf(route),
    ...(password && { password }),
    ...(login && { login }),
    ...(allow && { allow }),
  };
  return [first, ...(route.websites ?? []).map(({ name, ...address }) => ({ website: name, ...address }))];
}

/** The host names of a route for which Idunn orders certificates, each once. */
export const acmeNamesOf = (route: RouteContract | null | undefined): readonly string[] => [
  ...new Set(websitesOf(route).flatMap(({ tls, names }) => (tls?.acme === true ? names : []))),
];
