import { Counter, Gauge, type Registry } from 'prom-client';
import { BOUNDS_MS } from '../usage/sample.ts';
import type { Sampler } from '../usage/sampler.ts';
import { latencyHistogram } from './route-metrics.ts';

const METRICS = [
  ['requests', Counter, 'idunn_service_requests_total', 'Requests of the service, on any machine.'],
  ['errors', Counter, 'idunn_service_errors_total', 'Requests that got a status of 500 or more.'],
  ['cpuMs', Counter, 'idunn_service_cpu_seconds_total', 'Processor time of all its processes.'],
  ['memoryBytes', Gauge, 'idunn_service_memory_bytes', 'Memory of all its processes.'],
  ['dataBytes', Gauge, 'idunn_service_data_bytes', 'Size of its files and its database.'],
] as const;

/** Registers what the sampler has measured of each service. Returns the function that refreshes it before a scrape. */
export function serviceMetrics(registry: Registry, sampler: Pick<Sampler, 'current'>): () => void {
  const metrics = METRICS.map(
    ([field, Kind, name, help]) =>
      [field, new Kind({ name, help, labelNames: ['target'], registers: [registry] })] as const,
  );
  latencyHistogram(registry, 'idunn_service_latency_seconds', ['target'], () =>
    sampler
      .current()
      .map(([target, { buckets, latencyMs: sumMs = 0 }]) => [
        { target },
        buckets && { boundsMs: BOUNDS_MS, buckets, sumMs },
      ]),
  );
  return () => {
    for (const [field, metric] of metrics) {
      metric.reset();
      for (const [target, { [field]: value }] of sampler.current()) {
        if (value !== undefined) metric.inc({ target }, field === 'cpuMs' ? value / 1_000 : value);
      }
    }
  };
}
