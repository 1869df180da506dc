// Reads what a website's login needs to know about a request. Pure.

import type { RequestHead } from '../http/request-head.ts';
import { longestMatch } from '../model/prefix.ts';
import { acceptsHtml } from '../proxy/visitor-page.ts';

/** A browser sends a cookie once for each path that set it, and a sibling host may add some. */
const COOKIES_LIMIT = 8;
/** No server decodes, drops or resolves anything in such a path, as long as it has no `..`. */
const PLAIN_PATH = /^(?:\/(?!\.(?:\/|$))[\w.~!$&'()*+,=:@-]+)*\/?$/;

/** The value of the last field of this name, which must be in lower case. The router writes its own fields last. */
export function fieldOf(lines: string, name: string): string | null {
  const at = `\n${lines}`.toLowerCase().lastIndexOf(`\n${name}:`);
  return at === -1 ? null : lines.slice(at + name.length + 1, lines.indexOf('\r', at)).trim();
}

export function cookiesNamed(lines: string, name: string): readonly string[] {
  const pairs = [...lines.matchAll(/^cookie:([^\r]*)/gim)].flatMap(([, list = '']) => list.split(';'));
  const own = pairs.map((pair) => pair.trim()).filter((pair) => pair.startsWith(`${name}=`));
  return own.slice(0, COOKIES_LIMIT).map((pair) => pair.slice(name.length + 1));
}

/** The origin that the visitor's browser shows. `null` if the host is malformed. */
export function visitedOrigin({ host, lines }: RequestHead): string | null {
  const isSecure = /^(?:https|wss)\b/i.test(fieldOf(lines, 'x-forwarded-proto') ?? '');
  return /^[\w.:[\]-]+$/.test(host) ? (URL.parse(`${isSecure ? 'https' : 'http'}://${host}`)?.origin ?? null) : null;
}

/**
 * Whether the target is under an open path. Servers differ in what they decode and resolve, so a path that needs any
 * of that is never open.
 */
export function isOpenPath(open: readonly string[], target: string): boolean {
  const [path = ''] = target.split('?', 1);
  const prefixes = open.map((prefix) => ({ prefix }));
  return longestMatch(prefixes, path) !== undefined && PLAIN_PATH.test(path) && !path.includes('..');
}

/** Whether a browser loads a whole page, and so can follow a redirect to the dashboard and back. */
export function isPageLoad({ method, upgrade, lines }: RequestHead): boolean {
  const isByScript = /^sec-fetch-mode:[ \t]*(?:cors|no-cors|websocket)/im.test(lines);
  const isFramed = /^sec-fetch-dest:[ \t]*(?:i?frame|embed|object)/im.test(lines);
  return method === 'GET' && upgrade === null && acceptsHtml(lines) && !isByScript && !isFramed;
}

/**
 * Whether a page of another origin has sent a write or opened a WebSocket. `SameSite` does not prevent that, because
 * sibling hosts and other ports count as the same site.
 */
export function isForeignWrite({ method, upgrade, lines }: RequestHead, origin: string): boolean {
  if (upgrade === null && ['GET', 'HEAD', 'OPTIONS'].includes(method)) return false;
  const site = fieldOf(lines, 'sec-fetch-site');
  if (site !== null) return site !== 'same-origin' && site !== 'none';
  const from = fieldOf(lines, 'origin');
  // Behind a proxy that is not trusted, the router may not know the scheme.
  return from !== null && URL.parse(from)?.host !== new URL(origin).host;
}
