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

/** All websites of a route, beginning with the first. Code that reads a route's addresses, names or TLS uses this. */
export function websitesOf(route: RouteContract | null | undefined): readonly RoutedWebsite[] {
  if (route === null || route === undefined) return [];
  const { listen, names, nameRedirects, prefixes, stripPrefix, tls, redirect, password, login, allow } = route;
  const first: RoutedWebsite = {
    listen,
    names,
    tls,
    redirect,
    ...(nameRedirects && { nameRedirects }),
    ...(prefixes && { prefixes }),
    ...(stripPrefix && { stripPrefix }),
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
