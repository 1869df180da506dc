// The page's protections in a browser: security headers, the checks of host and origin, and the session cookie.

import type { IncomingHttpHeaders } from 'node:http';
import { API_HEADER, API_VERSION } from '@idunn/client';
import { type Refusal, refusal } from '@idunn/kernel';
import type { Credential } from './sessions.ts';

/** The headers of every response to a browser. */
export const PAGE_HEADERS: Readonly<Record<string, string>> = {
  [API_HEADER]: String(API_VERSION),
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; " +
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store',
  // Otherwise nginx would buffer a stream's events.
  'x-accel-buffering': 'no',
};

/** Refuses any other host name, even for the page's files. This prevents DNS rebinding. */
export function whyNotOurHost(origin: string, { host = '' }: IncomingHttpHeaders): Refusal | null {
  if (URL.parse(`${new URL(origin).protocol}//${host}`)?.href === `${origin}/`) return null;
  return refusal('page-origin-refused', `The page answers only at ${origin}.`);
}

/** Refuses a request from another origin. SameSite cookies are not enough: they allow other ports and sibling hosts. */
export function whyNotOurOrigin(origin: string, method: string, headers: IncomingHttpHeaders): Refusal | null {
  // A browser omits `Origin` only from a same-origin GET, so any other request without that header is refused.
  const { origin: from = method === 'GET' ? origin : null, 'sec-fetch-site': site = 'same-origin' } = headers;
  if (from === origin && site === 'same-origin') return null;
  return refusal('page-origin-refused', `The API answers only the page at ${origin}.`);
}

/**
 * The name includes the port, to keep the cookies of several fleets apart. The prefix `__Host-` prevents a sibling host
 * from setting the cookie.
 */
function cookieName(origin: string): string {
  const { protocol, port } = new URL(origin);
  return `${protocol === 'https:' ? '__Host-' : ''}idunn-session${port && `-${port}`}`;
}

export function cookieLine(origin: string, value: string, lifetimeMs: number): string {
  const secure = origin.startsWith('https:') ? '; Secure' : '';
  const age = Math.ceil(lifetimeMs / 1_000);
  return `${cookieName(origin)}=${value}; Path=/; Max-Age=${age}; HttpOnly; SameSite=Strict${secure}`;
}

const COOKIES_LIMIT = 32;

/**
 * Reads the session's cookie and key. A request needs both, because a browser sends the cookie to every port of the
 * host, and so to deployed services. The key is in the storage of the page's own origin, which no service can read.
 */
export function credentialOf(origin: string, headers: IncomingHttpHeaders): Credential | null {
  const key = headers['idunn-session-key'];
  return typeof key === 'string' ? { origin, key, cookies: cookiesOf(origin, headers) } : null;
}

export function cookiesOf(origin: string, headers: IncomingHttpHeaders): readonly string[] {
  const prefix = `${cookieName(origin)}=`;
  const sessionCookies = (headers.cookie ?? '').split(/;\s*/).filter((cookie) => cookie.startsWith(prefix));
  return sessionCookies.slice(-COOKIES_LIMIT).map((cookie) => cookie.slice(prefix.length));
}
