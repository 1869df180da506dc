// Compares the saved websites of a service with the live ones, for `idunn domain list`. Pure.

import type { DomainList } from '@idunn/client';
import {
  type AnyPlan,
  type BindingDocument,
  boundWebsites,
  compileRoute,
  containersOf,
  type RouteContract,
  type RoutedWebsite,
  websitesOf,
} from '@idunn/config';
import { digestJson } from '@idunn/kernel';
import { destinationOf, urlsOf, websiteViews } from './website-views.ts';

type Protected = Pick<RouteContract, 'password' | 'login' | 'allow'> | null | undefined;

export const stateOf = (saved: unknown, live: unknown): DomainList['domains'][number]['state'] =>
  saved === undefined ? 'leaving' : saved === live ? 'live' : 'pending';

export function protectionOf(saved: Protected, live: Protected): Pick<DomainList, 'password' | 'login' | 'allow'> {
  const [user, addresses] = [(saved?.password ?? live?.password)?.user, saved?.allow ?? live?.allow];
  const login = saved?.login ?? live?.login;
  return {
    password: user === undefined ? null : { user, state: stateOf(saved?.password?.hash, live?.password?.hash) },
    ...(login && {
      login: { open: [...login.open], state: stateOf(saved?.login?.open.join(), live?.login?.open.join()) },
    }),
    ...(addresses && {
      allow: { addresses: [...addresses], state: stateOf(saved?.allow?.join(), live?.allow?.join()) },
    }),
  };
}

/** The services to which a website can lead. */
export const possibleWebsites = (plan: AnyPlan | undefined): string[] =>
  containersOf(plan?.launch).flatMap(({ name, role }) => (role === 'one-off' ? [] : name));

export function listWebsites(bound: BindingDocument, plan: AnyPlan | undefined): NonNullable<DomainList['websites']> {
  const route = compileRoute(bound, undefined);
  const [saved, live] = [websitesOf(route), websitesOf(plan?.route)];
  const [written, served] = [boundWebsites(bound.binding), plan ? websiteViews(plan) : []];
  const leaving = live.filter(({ website }) => !saved.some((one) => one.website === website));
  return [...saved, ...leaving].map((site) => {
    const [savedSite, liveSite] = [saved, live].map((all) => all.find(({ website }) => website === site.website));
    const [own, view] = [
      written.find(({ key }) => key === (site.website ?? null)),
      liveSite && served[live.indexOf(liveSite)],
    ];
    const to = (own && destinationOf(own, plan)) ?? view?.to ?? null;
    const placeOf = (one: RoutedWebsite | undefined, leadsTo: string | null | undefined): string | undefined =>
      one && digestJson([urlsOf(one), one.stripPrefix ?? false, leadsTo ?? null]);
    return {
      name: own?.name ?? view?.name ?? '',
      isFirst: site.website === undefined,
      to,
      urls: urlsOf(site, route?.protocol),
      stripsPrefix: site.stripPrefix === true,
      health: own?.health ?? null,
      state: stateOf(placeOf(savedSite, to), placeOf(liveSite, view?.to)),
      ...protectionOf(savedSite, liveSite),
    };
  });
}
