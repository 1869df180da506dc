import { Counter, Gauge, type Registry } from 'prom-client';
import { BOUNDS_MS, type Sample } from '../usage/sample.ts';
import type { Sampler } from '../usage/sampler.ts';
import { latencyHistogram } from './route-metrics.ts';

const SERVICE_METRICS = [
  ['requests', Counter, 'idunn_service_requests_total', 'Requests of the service, on any machine.'],
  ['errors', Counter, 'idunn_service_errors_total', 'Requests that got a status of 500 or more.'],
  ['cpuMs', Counter, 'idunn_service_cpu_seconds_total', 'Processor time of all its processes.'],
  ['memoryBytes', Gauge, 'idunn_service_memory_bytes', 'Memory of all its processes.'],
  ['dataBytes', Gauge, 'idunn_service_data_bytes', 'Size of its files and its database.'],
] as const;

const WEBSITE_METRICS = [
  ['requests', Counter, 'idunn_website_requests_total', 'Requests of one website of a service that has several.'],
  ['errors', Counter, 'idunn_website_errors_total', 'Requests of that website that got a status of 500 or more.'],
] as const;

interface MetricFamily {
  readonly metrics: typeof SERVICE_METRICS | typeof WEBSITE_METRICS;
  readonly latency: string;
  readonly labelNames: string[];
  readonly read: () => (readonly [labels: Record<string, string>, current: Sample])[];
}

/** Registers what the sampler has measured of each service. Returns the function that refreshes it before a scrape. */
export function serviceMetrics(
  registry: Registry,
  sampler: Pick<Sampler, 'current' | 'currentOfWebsites'>,
): () => void {
  const refreshServices = register(registry, {
    metrics: SERVICE_METRICS,
    latency: 'idunn_service_latency_seconds',
    labelNames: ['target'],
    read: () => sampler.current().map(([target, current]) => [{ target }, current]),
  });
  const refreshWebsites = register(registry, {
    metrics: WEBSITE_METRICS,
    latency: 'idunn_website_latency_seconds',
    labelNames: ['target', 'website'],
    read: () => sampler.currentOfWebsites().map(([target, website, current]) => [{ target, website }, current]),
  });
  return () => {
    refreshServices();
    refreshWebsites();
  };
}

function register(registry: Registry, { metrics, latency, labelNames, read }: MetricFamily): () => void {
  const registered = metrics.map(
    ([field, Kind, name, help]) => [field, new Kind({ name, help, labelNames, registers: [registry] })] as const,
  );
  latencyHistogram(registry, latency, labelNames, () =>
    read().map(([labels, { buckets, latencyMs: sumMs = 0 }]) => [
      labels,
      buckets && { boundsMs: BOUNDS_MS, buckets, sumMs },
    ]),
  );
  return () => {
    for (const [field, metric] of registered) {
      metric.reset();
      for (const [labels, { [field]: value }] of read()) {
        if (value !== undefined) metric.inc(labels, field === 'cpuMs' ? value / 1_000 : value);
      }
    }
  };
}
