import { join } from 'node:path';
import type { NginxSettings } from '@idunn/config';

export type NginxContext = 'http' | 'stream';

/** The paths and names that one fleet uses in nginx. */
export interface NginxPlaces {
  readonly settings: NginxSettings;
  /** The name of the fleet's fragments, and of the status server that reports what nginx serves. */
  readonly name: string;
  /** The directory that nginx's workers read for each request. */
  readonly links: string;
  readonly holdSocket: string;
  fragment(context: NginxContext): string;
  /** A link to a directory that is named after the address of the route's member. */
  memberLink(route: string): string;
  /** A file that is there while the route is held. */
  holdMark(route: string): string;
}

export function nginxPlaces(fleet: string, settings: NginxSettings): NginxPlaces {
  const [name, links] = [`idunn-${fleet}`, join(settings.links, fleet)];
  return {
    settings,
    name,
    links,
    holdSocket: join(links, 'hold.sock'),
    fragment: (context) => join(settings[context], `${name}.conf`),
    memberLink: (route) => join(links, `${route}.member`),
    holdMark: (route) => join(links, `${route}.held`),
  };
}
