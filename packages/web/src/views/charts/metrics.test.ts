import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Usage } from '@idunn/client';
import { axisTop, headlineOf, METRICS } from './metrics.ts';

test('a size shows its newest reading, a count its total, and what was not measured is not 0', () => {
  const points = [900, 300, null].map((memoryBytes) => ({ memoryBytes, dataBytes: null }));
  const total = { requests: 12, errors: 0, p95Ms: null, cpuPercent: 1, memoryBytes: 900, dataBytes: null };
  const headlines = METRICS.map((metric) => headlineOf(metric, { points, total } as Usage));
  assert.deepEqual(headlines, [12, 0, null, 1, 300, null]);
});

test('an axis holds the highest value, and has no half requests', () => {
  const tops = [0, 3, 10, 99, 201].map((highest) => axisTop({ kind: 'count' }, highest));
  assert.deepEqual(tops, [2, 4, 20, 100, 400]);
  assert.equal(axisTop({ kind: 'size' }, 0), 2_048);
  assert.equal(axisTop({ kind: 'size' }, 3 * 2 ** 20), 4 * 2 ** 20);
});
