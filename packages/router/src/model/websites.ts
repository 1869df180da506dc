import type { RouteMember, RouteState } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { FIRST_WEBSITE } from '@idunn/config/model/websites';
import { type Refusal, refusal } from '@idunn/kernel';
import { clashes, excludes, placesOf } from './place.ts';

/** The backend of each website that a member serves, by the website's name. */
export const backendsOf = (member: RouteMember): readonly (readonly [string, RouteMember['backend']])[] => [
  ...(member.skipsFirstWebsite ? [] : [[FIRST_WEBSITE, member.backend] as const]),
  ...Object.entries(member.websites ?? {}),
];

/** What `read` says about a route with further websites. Empty for any other route. */
export function furtherWebsitesIn({ websites, tls }: RouteContract): Pick<RouteState, 'websites' | 'tls'> {
  if (websites === undefined) return {};
  return {
    tls: tls !== null,
    websites: websites.map(({ name, listen, names, prefixes, tls: own }) => ({
      name,
      listen,
      names,
      ...(prefixes && { prefixes }),
      tls: own !== null,
    })),
  };
}

const titleOf = (website: string): string => (website === FIRST_WEBSITE ? 'the first website' : `website ${website}`);

/** Why the router cannot serve a route's websites together. `null` if it can. */
export function whyWebsitesConflict(contract: RouteContract): Refusal | null {
  const { name: route, websites = [], protocol } = contract;
  if (websites.length === 0) return null;
  const invalid = (because: string): Refusal => refusal('router-request-invalid', `Route ${route} ${because}.`);
  if (protocol !== 'http') return invalid('carries TCP streams, so it cannot have further websites');
  if (new Set(websites.map(({ name }) => name)).size < websites.length) return invalid('has two websites of one name');

  const places = placesOf(contract);
  for (const one of places) {
    const other = places.find(
      (place) => place.website !== one.website && (clashes(one, place) || excludes(one.address, place.address)),
    );
    if (other === undefined) continue;
    const both = `In route ${route}, ${titleOf(one.website)} and ${titleOf(other.website)}`;
    const how =
      one.text !== other.text
        ? `listen on ${one.text} and ${other.text}, which exclude each other`
        : `share ${one.text} with ${one.kind === other.kind ? 'the same name and path prefix' : 'different protocols'}`;
    return refusal('route-listener-unavailable', `${both} ${how}.`);
  }
  return null;
}
