import type { RouterDriver } from '@idunn/drivers';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';

type Routes = Extract<Awaited<ReturnType<RouterDriver['metrics']>>, { kind: 'seen' }>['value']['routes'];

type Latencies = readonly [
  labels: object,
  answers: Omit<NonNullable<Routes[number]['answers']>, 'serverErrors'> | undefined,
];

/** Registers the router's counters for each route. Returns the function that refreshes them before a scrape. */
export function routeMetrics(registry: Registry, router: Pick<RouterDriver, 'metrics'>): () => Promise<void> {
  const of = (name: string, help: string) => ({ name, help, labelNames: ['target', 'route'], registers: [registry] });
  const requests = new Gauge(of('idunn_route_requests', 'Requests and streams since the start of the router.'));
  const faults = new Gauge(of('idunn_route_faults', 'Requests and streams ended by an internal router error.'));
  const waiting = new Gauge(of('idunn_route_waiting', 'Requests that wait in the router at this moment.'));
  const held = new Counter(of('idunn_route_held_total', 'Requests that the router held for a switch.'));
  const failed = new Counter(
    of('idunn_route_failed_total', 'Requests that the router answered with a failure of its own.'),
  );
  const errors = new Counter(
    of('idunn_route_server_errors_total', 'Answers of the service with a status of 500 or more.'),
  );
  const answers = new Gauge({
    name: 'idunn_router_answers',
    help: '1 if the router answered this scrape, 0 if it did not; absent while there is none.',
    registers: [registry],
  });
  let routes: Routes = [];
  latencyHistogram(registry, 'idunn_route_latency_seconds', ['target', 'route'], () =>
    routes.map((one) => [{ target: one.target, route: one.route }, one.answers]),
  );

  return async () => {
    const metrics = await router.metrics();
    routes = metrics.kind === 'seen' ? metrics.value.routes : [];
    if (metrics.kind === 'absent') answers.remove();
    else answers.set(metrics.kind === 'seen' ? 1 : 0);
    for (const metric of [requests, faults, waiting, held, failed, errors]) metric.reset();
    for (const { target, route, ...counted } of routes) {
      const labels = { target, route };
      requests.set(labels, counted.requests);
      faults.set(labels, counted.faulted ?? 0);
      waiting.set(labels, counted.heldNow);
      held.inc(labels, counted.held);
      failed.inc(labels, counted.failed);
      if (counted.answers !== undefined) errors.inc(labels, counted.answers.serverErrors);
    }
  };
}

/** Registers a histogram whose buckets another process has counted, which prom-client has no call for. */
export function latencyHistogram(
  registry: Registry,
  name: string,
  labelNames: string[],
  read: () => Latencies[],
): void {
  const help = 'From the head of a request to that of its answer.';
  const get = () => ({ name, help, type: 'histogram', values: read().flatMap((one) => latencyOf(name, one)) });
  Object.assign(new Histogram({ name, help, labelNames, registers: [registry] }), { get, getForPromString: get });
}

function latencyOf(name: string, [labels, answers]: Latencies) {
  if (answers === undefined) return [];
  const sample = (part: string, value: number, more = {}) => ({
    metricName: `${name}_${part}`,
    labels: { ...labels, ...more },
    value,
  });
  let count = 0;
  const buckets = answers.buckets.map((inBucket, index) => {
    const boundMs = answers.boundsMs[index];
    count += inBucket;
    return sample('bucket', count, { le: boundMs === undefined ? '+Inf' : boundMs / 1_000 });
  });
  return [...buckets, sample('sum', answers.sumMs / 1_000), sample('count', count)];
}
