import type { TrustsPeer } from './trusted-proxies.ts';

const FORWARDED_FOR = '\nX-Forwarded-For: ';

/**
 * The key that identifies a request's client. `by` is `client` or `cookie:NAME`. The key is the cookie's value if the
 * request has that cookie, and otherwise the client's address.
 */
export function clientKey(by: string, lines: string, trusts: TrustsPeer): string {
  const cookie = by.startsWith('cookie:') ? cookieOf(lines, by.slice('cookie:'.length)) : null;
  return cookie ?? clientAddress(lines, trusts);
}

/**
 * The client's address, from the header that the router wrote for the service: the last address that is not a trusted
 * proxy. Earlier addresses are only the client's own claim.
 */
export function clientAddress(lines: string, trusts: TrustsPeer): string {
  const from = lines.lastIndexOf(FORWARDED_FOR) + FORWARDED_FOR.length;
  const list = lines.slice(from, lines.indexOf('\r', from));
  // Fast path: most requests come through no other proxy, and the access log calls this for every request.
  if (!list.includes(',') && !list.includes(':')) return list;
  const hops = list.split(',').map(bareAddress);
  return hops.findLast((hop, index) => hop !== '' && (index === 0 || !trusts(hop))) ?? hops.at(-1) ?? '';
}

/** Strips the port that some proxies add, and converts an IPv4-mapped address to plain IPv4. */
export function bareAddress(hop: string): string {
  const text = hop.trim();
  const [, bracketed, dotted] = /^(?:\[(.+)\]|([\d.]+))(?::\d+)?$/.exec(text) ?? [];
  return (bracketed ?? dotted ?? text).replace(/^::ffff:(?=\d+\.)/i, '');
}

/** `null` if the request has no such cookie, or an empty one. */
export function cookieOf(lines: string, name: string): string | null {
  for (const [, list = ''] of lines.matchAll(/^cookie:([^\r]*)/gim)) {
    const pair = list.split(';').find((cookie) => cookie.trimStart().startsWith(`${name}=`));
    if (pair !== undefined) return pair.trim().slice(name.length + 1) || null;
  }
  return null;
}

/** FNV-1a, then MurmurHash3's finalizer, so that neighbouring addresses get very different hashes. */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
