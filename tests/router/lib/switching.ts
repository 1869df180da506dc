import { after } from 'node:test';
import type { RouteContract } from '@idunn/config';
import type { RouteMetrics } from '@idunn/router';
import { contractOf } from '@idunn/router/testing';
import { eventually, rig } from './rig.ts';

/** One router for all tests of a file; each has a route of its own. */
export const router = await rig(
  { after },
  { takesIdleConnections: (id) => Promise.resolve(id === 'activation-candidate') },
);

let routes = 0;
export const ownContract = (more: Partial<RouteContract> = {}): Promise<RouteContract> =>
  contractOf({ ...more, name: `route-${++routes}` });

export async function metricsOf({ name }: RouteContract): Promise<RouteMetrics | undefined> {
  const metrics = await router.driver.metrics();
  return metrics.kind === 'seen' ? metrics.value.routes.find(({ route }) => route === name) : undefined;
}

export async function heldNow(contract: RouteContract, count: number): Promise<void> {
  await eventually(`${count} are held`, async () => (await metricsOf(contract))?.heldNow === count);
}
