import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Registry } from 'prom-client';
import { serviceMetrics } from './service-metrics.ts';

test('each website has its own series, and the service keeps its sum', async () => {
  const registry = new Registry();
  const refresh = serviceMetrics(registry, {
    current: () => [['shop', { requests: 12, errors: 2 }]],
    currentOfWebsites: () => [
      ['shop', '', { requests: 10, errors: 0 }],
      ['shop', 'api', { requests: 2, errors: 2, latencyMs: 2, buckets: [2] }],
    ],
  });
  refresh();
  const lines = (await registry.metrics()).split('\n');
  assert.deepEqual(
    lines.filter((line) => /^\w+_(?:errors_total|count)\b/.test(line)),
    [
      'idunn_service_errors_total{target="shop"} 2',
      'idunn_website_errors_total{target="shop",website=""} 0',
      'idunn_website_errors_total{target="shop",website="api"} 2',
      'idunn_website_latency_seconds_count{target="shop",website="api"} 2',
    ],
  );
});
