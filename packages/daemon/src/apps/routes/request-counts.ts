import type { RouterDriver } from '@idunn/drivers';

/** The requests of each target since the router started. Empty if the router does not answer. */
export async function requestCounts(router: Pick<RouterDriver, 'metrics'>): Promise<Record<string, number>> {
  const metrics = await router.metrics();
  const counts = new Map<string, number>();
  for (const { target, requests } of metrics.kind === 'seen' ? metrics.value.routes : []) {
    counts.set(target, (counts.get(target) ?? 0) + requests);
  }
  return Object.fromEntries(counts);
}
