const ALL_ADDRESSES = /(?<=:\/\/)(?:0\.0\.0\.0|\[::\])(?=[:/]|$)/;
const LOOPBACK = /:\/\/(?:127\.|\[::1\])/;
const WILDCARD_OR_IN_CLUSTER = /:\/\/(?:\*|[^/]*\.svc(?:[:/]|$))/;

/** Where a browser opens a service; `null` if it cannot. `host` is the browser's name for its machine, if known. */
export function linkTo(url: string, host: string | null): string | null {
  if (!/^https?:/.test(url) || WILDCARD_OR_IN_CLUSTER.test(url)) return null;
  if (host !== null) return url.replace(ALL_ADDRESSES, host);
  return ALL_ADDRESSES.test(url) || LOOPBACK.test(url) ? null : url;
}

export interface TrafficSample {
  readonly atMs: number;
  readonly requests: ReadonlyMap<string, number>;
}

/** A service's count of requests, and its rate between the oldest and the newest sample. */
export function trafficText(samples: readonly TrafficSample[], target: string): string | undefined {
  const [first, last] = [samples[0], samples.at(-1)];
  const [before, count] = [first?.requests.get(target), last?.requests.get(target)];
  if (first === undefined || last === undefined || count === undefined) return undefined;
  const total = count.toLocaleString('en');
  // A count falls when the router restarts.
  if (before === undefined || count < before || last.atMs <= first.atMs) return total;
  return `${total} (${Math.round(((count - before) * 60_000) / (last.atMs - first.atMs))}/min)`;
}
