export const ALL_ADDRESSES = /(?<=:\/\/)(?:0\.0\.0\.0|\[::\])(?=[:/]|$)/;
export const LOOPBACK = /:\/\/(?:127\.|\[::1\])/;
const WILDCARD_OR_IN_CLUSTER = /:\/\/(?:\*|[^/]*\.svc(?:[:/]|$))/;

/** Where a browser opens a service; `null` if it cannot. `host` is the browser's name for its machine, if known. */
export function linkTo(url: string, host: string | null): string | null {
  if (!/^https?:/.test(url) || WILDCARD_OR_IN_CLUSTER.test(url)) return null;
  if (host !== null) return url.replace(ALL_ADDRESSES, host);
  return ALL_ADDRESSES.test(url) || LOOPBACK.test(url) ? null : url;
}
