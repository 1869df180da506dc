import { admissionsOf, type TargetRecord } from '@idunn/authority';
import { differsOnlyInDomains } from '@idunn/config';
import { readPlans } from '../../core/records.ts';
import type { RanWithOtherSecrets } from './next-watch.ts';

/** Whether what this transaction deployed is still the newest version, perhaps with other domains or a password. */
export async function isStillLive(
  store: Parameters<typeof readPlans>[0],
  record: TargetRecord,
  transaction: string,
  ranWithOtherSecrets?: RanWithOtherSecrets,
): Promise<boolean> {
  const admissions = admissionsOf(record);
  const [latest, deployed] = [admissions[0], admissions.find((one) => one.transaction === transaction)];
  if (latest === undefined || deployed === undefined) return false;
  if (latest === deployed) return true;
  const hasSamePlan = differsOnlyInDomains(...Object.values(await readPlans(store, [latest, deployed])));
  return hasSamePlan && !(await ranWithOtherSecrets?.(deployed, latest));
}
