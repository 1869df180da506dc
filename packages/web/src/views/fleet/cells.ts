// Turns the address on which a service listens into a link that a browser can open.

export const ALL_ADDRESSES = /(?<=:\/\/)(?:0\.0\.0\.0|\[::\])(?=[:/]|$)/;
export const LOOPBACK = /:\/\/(?:127\.|\[::1\])/;
const WILDCARD_OR_IN_CLUSTER = /:\/\/(?:\*|[^/]*\.svc(?:[:/]|$))/;

/**
 * The URL at which a browser can open a service, or `null` if there is none. `host` is the name by which the browser
 * reaches the service's machine, if known.
 */
export function linkTo(url: string, host: string | null): string | null {
  if (!/^https?:/.test(url) || WILDCARD_OR_IN_CLUSTER.test(url)) return null;
  if (host !== null) return url.replace(ALL_ADDRESSES, host);
  return ALL_ADDRESSES.test(url) || LOOPBACK.test(url) ? null : url;
}
