// Describes a plan's websites for the status and the list of domains. Pure.

import { urlOf } from '@idunn/authority';
import type { WebsiteStatus } from '@idunn/client';
import {
  type AnyPlan,
  type BindingWebsite,
  freeWebsiteName,
  projectWebsites,
  type RouteContract,
  type RoutedWebsite,
  websitesOf,
} from '@idunn/config';

/** The URL of each path of a website, under each name that does not redirect. */
export function urlsOf(website: RoutedWebsite, protocol: RouteContract['protocol'] = 'http'): string[] {
  const served = website.names.filter((name) => website.nameRedirects?.[name] === undefined).map((name) => [name]);
  return (served.length === 0 ? [[]] : served).flatMap((names) =>
    (website.prefixes ?? ['']).map((prefix) => urlOf({ ...website, protocol, names, prefixes: [prefix] })),
  );
}

/** The websites of a plan, in the order of `websitesOf`. */
export function websiteViews({ target, route, launch }: AnyPlan): WebsiteStatus[] {
  return websitesOf(route).map((site) => {
    const container = projectWebsites(launch).find(({ name }) => name === site.website);
    const to = container ? [container.service, container.port ?? []].flat().join(':') : null;
    return {
      name: site.website ?? freeWebsiteName(to ?? target, route?.websites?.map(({ name }) => name) ?? []),
      to,
      urls: urlsOf(site, route?.protocol),
      hasPassword: site.password !== undefined,
      ...(site.login && { hasLogin: true }),
      allow: site.allow ? [...site.allow] : null,
    };
  });
}

/** Where a website leads. A binding need not name the first website's service or port, but the live plan may. */
export function destinationOf({ key, to }: BindingWebsite, live: AnyPlan | undefined): string | undefined {
  const planned = key === null && projectWebsites(live?.launch).find(({ name }) => name === undefined);
  if (!planned || (to !== undefined && to !== planned.service)) return to;
  return planned.port === null ? planned.service : `${planned.service}:${planned.port}`;
}
