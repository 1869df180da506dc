// Translates between the URLs that a browser sees and the requests that reach the program. Pure.
import { isSkipped } from '@idunn/kernel/text';
import type { PageRequest } from './ask.ts';

const PATH_CHARACTERS = 200;
/** A shorter piece of a header is no credential, and occurs in paths by chance. */
const LEAST_SECRET = 8;
/** These headers belong to the page's own request. A browser sends other values for a further one. */
const OF_THE_PAGE = /^(?:accept|accept-encoding|range|if-.*|sec-fetch-.*)$/i;

const headerOf = ({ headers }: PageRequest, name: string): string =>
  Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1] ?? '';

/** The start of the path that the router strips. */
const prefixOf = (page: PageRequest): string => headerOf(page, 'x-forwarded-prefix');

/** The address that the visitor asked for. */
export const urlOf = (page: PageRequest): URL =>
  URL.parse(`https://${headerOf(page, 'host')}${prefixOf(page)}${page.path}`) ?? new URL('https://localhost/');

export const isOfSite = (page: PageRequest, url: URL): boolean =>
  /^https?:$/.test(url.protocol) &&
  url.hostname === urlOf(page).hostname &&
  `${url.pathname}/`.startsWith(`${prefixOf(page)}/`);

/** The request for a URL that `page` leads to. `null` if the URL is another site's, or must not be asked for. */
export function furtherRequest(page: PageRequest, url: URL, accept: string): PageRequest | null {
  if (!isOfSite(page, url) || isSkipped(page.follow?.skipped ?? [], url.pathname)) return null;
  const kept = Object.entries(page.headers).filter(([name]) => !OF_THE_PAGE.test(name));
  const path = (url.pathname.slice(prefixOf(page).length) || '/') + url.search;
  return { ...page, path, headers: { ...Object.fromEntries(kept), Accept: accept } };
}

/**
 * Adds the cookies that a response sets, because some apps redirect until they get theirs back. `withLogins` does that
 * for a private request.
 */
export function withCookies(page: PageRequest, setCookies: readonly string[]): PageRequest {
  if (setCookies.length === 0 || page.isPrivate) return page;
  const pairs = [...headerOf(page, 'cookie').split(/;\s*/), ...setCookies.map((one) => one.split(';', 1)[0] ?? '')];
  const jar = new Map(pairs.filter((pair) => /^[ -~]+$/.test(pair)).map((pair) => [pair.split('=', 1)[0], pair]));
  const others = Object.entries(page.headers).filter(([name]) => name.toLowerCase() !== 'cookie');
  return { ...page, headers: { ...Object.fromEntries(others), Cookie: [...jar.values()].join('; ') } };
}

/** A URL as a result may name it: without its query, and without anything of a private request's credentials (S1). */
export function reportedPath(page: PageRequest, url: URL): string {
  const sent = page.isPrivate ? [urlOf(page).search, ...Object.values(page.headers)].join(' ') : '';
  const secrets = sent.split(/[^\w-]+/).filter((piece) => piece.length >= LEAST_SECRET);
  const segments = url.pathname.split('/').map((one) => (secrets.some((secret) => one.includes(secret)) ? '***' : one));
  const origin = url.hostname === urlOf(page).hostname ? '' : url.origin;
  return (origin + segments.join('/')).slice(0, PATH_CHARACTERS);
}
