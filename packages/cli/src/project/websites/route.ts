// Chooses the address of a new project's first website.
import type { ChangeProjectRequest } from '@idunn/client';
import type { WebsiteChoice } from '@idunn/init';
import type { ProjectOptions } from '../options.ts';

export interface NamedWebsite {
  /** The website's name, as the binding spells it. */
  readonly name: string;
  readonly choice: WebsiteChoice | undefined;
}

/**
 * Chooses the route's address, by default the one at which the compose file publishes the website. With `isLocal` the
 * default is loopback, as for a script, where nobody would see a warning.
 */
export function routeOf(
  { choice }: NamedWebsite,
  { port, domain, tcp }: ProjectOptions,
  isLocal: boolean,
): NonNullable<ChangeProjectRequest['route']> {
  const protocol = tcp === true ? 'tcp' : 'http';
  // A domain moves the route to 443.
  if (domain !== undefined) return { protocol };
  const published = choice?.published ?? undefined;
  const host = isLocal || published === undefined ? '127.0.0.1' : published.host;
  return port === undefined
    ? { protocol, host, mayMove: true, ...(published && { port: published.port }) }
    : { protocol, host, port };
}
