// Rewrites the headers between a browser and a copy, so that the app sees its live address. Pure.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import type { CopyAddresses } from './addresses.ts';
import type { CopyDestination, LiveSite } from './sites.ts';

/** The client address that the app sees, from the range for documentation (RFC 5737). Some apps trust loopback. */
const VISITOR = '192.0.2.1';
const HOP_BY_HOP = /^(?:connection|keep-alive|proxy-.*|te|trailer|upgrade)$/;
const OF_PROXIES = /^(?:forwarded|x-forwarded-.*|x-real-ip|idunn[^a-z\d].*)$/;
/** These would outlast the copy, act on the whole domain, or make the browser report to the live site. */
const BEYOND_COPY = /^(?:strict-transport-security|alt-svc|clear-site-data|nel|report-to|reporting-endpoints)$/;
const OWN_COOKIE = /^(?:__Host-)?idunn-/i;

export interface CopyExchange {
  readonly site: LiveSite;
  readonly addresses: CopyAddresses;
  /** The copy's origin that the browser has asked. */
  readonly origin: string;
  /** A domain that only this copy's host names share, if there is one. */
  readonly cookieDomain: string | null;
}

const without = (headers: IncomingHttpHeaders, ...dropped: readonly RegExp[]): IncomingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !dropped.some((pattern) => pattern.test(name))));

export function requestHeaders(
  headers: IncomingHttpHeaders,
  { site, addresses }: CopyExchange,
  { strippedPrefix }: CopyDestination,
): OutgoingHttpHeaders {
  // A page's policy is derived from its text, so a page is never answered from the browser's cache.
  const conditions = headers.accept?.includes('text/html') ? [/^if-(?:none-match|modified-since)$/] : [];
  const { cookie = '', origin, referer, ...rest } = without(headers, HOP_BY_HOP, OF_PROXIES, ...conditions);
  const cookies = cookie.split(/;\s*/).filter((one) => one !== '' && !OWN_COOKIE.test(one));
  const { host, protocol } = new URL(site.origin);
  return {
    ...rest,
    host,
    'accept-encoding': 'identity',
    'x-forwarded-for': VISITOR,
    'x-real-ip': VISITOR,
    'x-forwarded-host': host,
    'x-forwarded-proto': protocol.slice(0, -1),
    ...(strippedPrefix !== null && { 'x-forwarded-prefix': strippedPrefix }),
    ...(origin !== undefined && { origin: addresses.toLive(origin) }),
    ...(referer !== undefined && { referer: addresses.toLive(referer) }),
    ...(cookies.length > 0 && { cookie: cookies.join('; ') }),
  };
}

/** Any header may name the live address: `Location`, `Link`, `Refresh`, `HX-Redirect`, or one of CORS. */
export function responseHeaders(headers: IncomingHttpHeaders, exchange: CopyExchange): IncomingHttpHeaders {
  const { 'set-cookie': cookies = [], ...rest } = without(headers, HOP_BY_HOP, BEYOND_COPY, /^transfer-encoding$/);
  const translated = Object.entries(rest).map(([name, value]) => [name, exchange.addresses.toCopy(String(value))]);
  const kept = cookies.filter((line) => !OWN_COOKIE.test(line)).map((line) => cookieOnCopy(line, exchange));
  return { ...Object.fromEntries(translated), 'set-cookie': kept, 'x-robots-tag': 'noindex' };
}

function cookieOnCopy(line: string, { origin, cookieDomain }: CopyExchange): string {
  const [pair = '', ...attributes] = line.split(/;\s*/);
  // Not every browser takes a `Secure` cookie from `http://NAME.localhost`. One with a prefix must keep the attribute.
  const isRelaxed = origin.startsWith('http:') && !/^__(?:Secure|Host)-/i.test(pair);
  const kept = attributes.flatMap((attribute) => {
    if (/^domain\s*=/i.test(attribute)) return cookieDomain === null ? [] : `Domain=${cookieDomain}`;
    return isRelaxed && /^(?:secure|partitioned|samesite\s*=\s*none)\s*$/i.test(attribute) ? [] : attribute;
  });
  return [pair, ...kept].join('; ');
}
