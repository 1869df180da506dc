import type { RouterDriver } from '@idunn/drivers';
import { Gauge, type Registry } from 'prom-client';

/** What the router counts of each route since its own start; answers what asks it, once before each scrape. */
export function routeGauges(registry: Registry, router: Pick<RouterDriver, 'metrics'>): () => Promise<void> {
  const gaugeOf = (name: string, help: string) =>
    new Gauge({ name, help, labelNames: ['target', 'route'], registers: [registry] });
  const requests = gaugeOf('idunn_route_requests', 'Requests and streams since the start of the router.');
  const faults = gaugeOf('idunn_route_faults', 'Requests and streams ended by an internal router error.');
  return async () => {
    const metrics = await router.metrics();
    requests.reset();
    faults.reset();
    for (const { target, route, ...counted } of metrics.kind === 'seen' ? metrics.value.routes : []) {
      requests.set({ target, route }, counted.requests);
      faults.set({ target, route }, counted.faulted ?? 0);
    }
  };
}
