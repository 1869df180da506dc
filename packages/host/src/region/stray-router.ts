import type { RouterDriver } from '@idunn/drivers';
import { type Refusal, refusal } from '@idunn/kernel';

/**
 * Removes the router from a region that fleet.toml no longer names. Refuses while a regional service runs here, because
 * only the router shows other members that this machine is alive, and learns of a newer home (R6).
 */
export async function releaseStrayRouter(
  { call }: Pick<RouterDriver['region'], 'call'>,
  runsHere: (service: string) => Promise<boolean>,
): Promise<Refusal | null> {
  const read = await call('region-read', {});
  if (!read.ok) return null;
  for (const service of Object.keys(read.value.stamps)) {
    if (!(await runsHere(service))) continue;
    const reason = `fleet.toml has no [region], but ${service} runs here as a service of one, and is not copied.`;
    const remedy = 'Put [region] back. To take this machine out, run idunn drain and then idunn region leave.';
    return refusal('region-missing', reason, { remedy });
  }
  const left = await call('region-leave', {});
  return left.ok ? null : left.refusal;
}
