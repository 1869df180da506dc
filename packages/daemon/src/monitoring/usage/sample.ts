// Computes a service's usage samples from two readings of the router's or the processes' counters.

import type { UsageFigures } from '@idunn/client';
import { FIRST_WEBSITE } from '@idunn/config';
import type { MachineUsage } from '@idunn/host';

/** The upper bounds of the buckets in the router's latency histogram. One more bucket counts everything above. */
export const BOUNDS_MS = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000];

export const SUMS = ['requests', 'errors', 'latencyMs', 'cpuMs', 'cpuSpanMs'] as const;
export const LEVELS = ['memoryBytes', 'dataBytes'] as const;

/** One service's measurements over a span of time. A missing field was not measured. */
export type Sample = { [field in (typeof SUMS | typeof LEVELS)[number]]?: number } & { buckets?: readonly number[] };

/** Adds the counts, and keeps the higher of each level. */
export function merged(one: Sample, other: Sample): Sample {
  const all = { ...one, ...other };
  for (const field of SUMS) if (field in one && field in other) all[field] = (one[field] ?? 0) + (other[field] ?? 0);
  for (const field of LEVELS) if (field in all) all[field] = Math.max(one[field] ?? 0, other[field] ?? 0);
  if (one.buckets && other.buckets) all.buckets = one.buckets.map((count, at) => count + (other.buckets?.[at] ?? 0));
  return all;
}

export const answersIn = ({ buckets = [] }: Sample): number => buckets.reduce((sum, count) => sum + count, 0);

/** Interpolates inside a bucket, as Prometheus's `histogram_quantile` does. */
function percentileMs(sample: Sample, part: number): number {
  let rank = part * answersIn(sample);
  for (const [at, toMs] of BOUNDS_MS.entries()) {
    const [count, fromMs] = [sample.buckets?.[at] ?? 0, BOUNDS_MS[at - 1] ?? 0];
    if (rank <= count) return fromMs + ((toMs - fromMs) * rank) / count;
    rank -= count;
  }
  return Math.max(...BOUNDS_MS);
}

export function figuresOf(sample: Sample): UsageFigures {
  const { requests = null, errors = null, latencyMs = 0, cpuMs = 0, cpuSpanMs, memoryBytes, dataBytes } = sample;
  const answers = answersIn(sample);
  const rounded = (value: number): number => Math.round(value * 100) / 100;
  const ifAnswered = (ms: number): number | null => (answers === 0 ? null : rounded(ms));
  return {
    requests,
    errors,
    meanMs: ifAnswered(latencyMs / answers),
    p50Ms: ifAnswered(percentileMs(sample, 0.5)),
    p95Ms: ifAnswered(percentileMs(sample, 0.95)),
    p99Ms: ifAnswered(percentileMs(sample, 0.99)),
    cpuPercent: cpuSpanMs ? rounded((100 * cpuMs) / cpuSpanMs) : null,
    memoryBytes: memoryBytes ?? null,
    dataBytes: dataBytes ?? null,
  };
}

export type RouterReading = NonNullable<MachineUsage['router']>;
/** `ended` counts the requests whose result is known. Requests in maintenance mode are not among them. */
export type CountedTraffic = Sample & { readonly ended: number };

type RouteReading = RouterReading['routes'][number];
type Counters = Omit<RouteReading, 'route' | 'target' | 'websites'>;

function countedBetween(previous: Counters | undefined, now: Counters): CountedTraffic {
  const fields = ['requests', 'failed', 'serverErrors', 'latencyMs'] as const;
  const base = previous && fields.every((field) => previous[field] <= now[field]) ? previous : undefined;
  const since = (field: (typeof fields)[number]): number => now[field] - (base?.[field] ?? 0);
  const buckets = now.buckets.map((count, at) => Math.max(0, count - (base?.buckets[at] ?? 0)));
  const sample = {
    requests: since('requests'),
    errors: since('failed') + since('serverErrors'),
    ...(buckets.some((count) => count > 0) && { latencyMs: since('latencyMs'), buckets }),
  };
  // A TCP route has no answers: a connection that did not fail went well.
  const ended = buckets.length === 0 ? Math.max(sample.requests, sample.errors) : answersIn(sample) + since('failed');
  return { ...sample, ended };
}

/** Each route with its earlier reading. A new router counts from 0, and so does a route that was made again. */
function paired(before: RouterReading, now: RouterReading): (readonly [RouteReading | undefined, RouteReading])[] {
  const earlier = new Map(before.pid === now.pid ? before.routes.map((one) => [one.route, one]) : []);
  return now.routes.map((route) => [earlier.get(route.route), route]);
}

/** Each target's traffic between two readings. */
export function trafficBetween(before: RouterReading, now: RouterReading): Map<string, CountedTraffic> {
  const byTarget = new Map<string, CountedTraffic>();
  for (const [previous, route] of paired(before, now)) {
    const [{ ended, ...sample }, other] = [countedBetween(previous, route), byTarget.get(route.target)];
    byTarget.set(route.target, { ...merged(other ?? {}, sample), ended: ended + (other?.ended ?? 0) });
  }
  return byTarget;
}

/** The same by target and website, for the targets that have further websites. */
export function websiteTrafficBetween(
  before: RouterReading,
  now: RouterReading,
): Map<string, Map<string, CountedTraffic>> {
  const byTarget = new Map<string, Map<string, CountedTraffic>>();
  for (const [previous, { target, websites }] of paired(before, now)) {
    // Until a route gets further websites, all its requests are those of the first.
    const earlier: RouteReading['websites'] = previous && (previous.websites ?? [previous]);
    const counted = websites?.map((one) => {
      const base = earlier?.find(({ website }) => website === one.website);
      return [one.website ?? FIRST_WEBSITE, countedBetween(base, one)] as const;
    });
    if (counted !== undefined) byTarget.set(target, new Map(counted));
  }
  return byTarget;
}

export interface ProcessReading {
  readonly atMs: number;
  readonly trees: MachineUsage['trees'];
}

/** What a service's processes used between two readings. A process that is new counts from its start. */
export function usedBetween(before: ProcessReading | undefined, { atMs, trees }: ProcessReading): Sample {
  if (trees.length === 0) return {};
  const memoryBytes = trees.reduce((sum, tree) => sum + tree.memoryBytes, 0);
  // Docker reports 0 bytes if the kernel counts no memory for containers, so 0 means that nothing was measured.
  const memory = memoryBytes > 0 ? { memoryBytes } : {};
  if (before === undefined || before.trees.length === 0) return memory;
  const earlierMs = (pid: number): number => before.trees.find((tree) => tree.pid === pid)?.cpuMs ?? 0;
  const cpuMs = trees.reduce((sum, tree) => sum + Math.max(0, tree.cpuMs - earlierMs(tree.pid)), 0);
  return { ...memory, cpuMs, cpuSpanMs: atMs - before.atMs };
}
