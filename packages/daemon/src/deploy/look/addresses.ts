// Translates addresses between the live service and its copy. Pure.
import type { LiveSite } from './sites.ts';

/** The spellings of `://` in HTML, JSON, scripts and queries. Without a scheme, only the slashes count. */
const COLON = String.raw`:|%3A|\\u003A|&#x3A;|&#58;`;
const SLASHES = String.raw`(?:/|\\+/|%2F|\\u002F|&#x2F;|&#47;){2}`;
/** What follows a host that is only the beginning of another host, or has another port. */
const MORE_OF_HOST = String.raw`[\w-]|\.[a-z\d]|(?::|%3A)\d|@`;

const escaped = (authority: string): string =>
  authority.replaceAll(/[.[\]]/g, String.raw`\$&`).replaceAll(':', '(?::|%3A)');

/** Returns the function that replaces each of these authorities by its origin, in the spelling that it finds. */
function translator(origins: ReadonlyMap<string, URL>): (text: string) => string {
  const authorities = [...origins.keys()].map(escaped).join('|');
  const address = `(?:(https?|wss?)(${COLON}))?(${SLASHES})(${authorities})(?::443|:80)?(?!${MORE_OF_HOST})`;
  const pattern = new RegExp(address, 'gi');
  return (text) =>
    text.replace(pattern, (found, scheme: string | undefined, colon: string, slashes: string, authority: string) => {
      const to = origins.get(authority.toLowerCase().replaceAll('%3a', ':'));
      if (to === undefined) return found;
      const host = slashes.startsWith('%') ? encodeURIComponent(to.host) : to.host;
      if (scheme === undefined) return slashes + host;
      const secure = to.protocol === 'https:' ? 's' : '';
      return `${/^ws/i.test(scheme) ? 'ws' : 'http'}${secure}${colon}${slashes}${host}`;
    });
}

/** The copy as one browser reaches it. */
export interface CopyAddresses {
  /** The copy's origin for each live site, in their order. */
  readonly origins: readonly string[];
  readonly toCopy: (text: string) => string;
  readonly toLive: (text: string) => string;
}

export function copyAddresses(sites: readonly LiveSite[], origins: readonly string[]): CopyAddresses {
  const pairs = sites.map((site, at) => ({ site, live: new URL(site.origin), copy: new URL(origins[at] ?? '') }));
  const aliases = pairs.flatMap(({ site, copy }) => site.authorities.map((authority) => [authority, copy] as const));
  // Two sites may share an alias. The later entry wins, so a site's own authority comes last.
  const own = pairs.map(({ live, copy }) => [live.host, copy] as const);
  return {
    origins,
    toCopy: translator(new Map([...aliases.toReversed(), ...own.toReversed()])),
    toLive: translator(new Map(pairs.map(({ live, copy }) => [copy.host, live]))),
  };
}
