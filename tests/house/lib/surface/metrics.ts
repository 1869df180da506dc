import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { ROOT } from '../repository.ts';
import { imported } from './files.ts';
import type { Entries } from './tree.ts';

interface Metric {
  readonly name: string;
  readonly type: string;
  readonly labelNames: readonly string[];
}

/** Every metric that the daemon registers. A scrape would show the labels only of those that have a sample. */
export async function metricEntries(): Promise<Entries> {
  const metricsOf = await imported<(sources: object) => unknown>(
    'daemon/src/monitoring/telemetry/metrics.ts',
    'metricsOf',
  );
  const { Registry } = createRequire(join(ROOT, 'packages/daemon/package.json'))('prom-client') as {
    Registry: { prototype: { registerMetric(metric: Metric): void } };
  };
  const register = mock.method(Registry.prototype, 'registerMetric');
  metricsOf({});
  const metrics = register.mock.calls.map(({ arguments: [metric] }) => metric);
  register.mock.restore();
  return Object.fromEntries(
    metrics.map(({ name, type, labelNames }) => [
      name,
      { type, ...Object.fromEntries(labelNames.map((label) => [`label ${label}`, 'string'])) },
    ]),
  );
}
