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
  // A browser names the origin of every request but a GET of the same origin.
  const { origin: from = method === 'GET' ? origin : null, 'sec-fetch-site': site = 'same-origin' } = headers;
  if (from === origin && site === 'same-origin') return null;
  return refusal('page-origin-refused', `The API answers only the page at ${origin}.`);
}

/** The port keeps the cookies of several fleets apart. No sibling host can set a cookie whose name has `__Host-`. */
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
 * A browser sends the cookie to every port of the host, and so to deployed services. The key is in the storage of the
 * page's own origin, which no service can read. A request needs both.
 */
export function credentialOf(origin: string, headers: IncomingHttpHeaders): Credential | null {
  const key = headers['idunn-session-key'];
  return typeof key === 'string' ? { origin, key, cookies: cookiesOf(origin, headers) } : null;
}

export function cookiesOf(origin: string, headers: IncomingHttpHeaders): readonly string[] {
  const prefix = `${cookieName(origin)}=`;
  const named = (headers.cookie ?? '').split(/;\s*/).filter((one) => one.startsWith(prefix));
  return named.slice(-COOKIES_LIMIT).map((one) => one.slice(prefix.length));
}
