import { admissionsOf, type TargetRecord } from '@idunn/authority';
import { differsOnlyInDomains } from '@idunn/config';
import { readPlans } from '../../core/records.ts';

/** Whether what this transaction deployed is still the newest version, perhaps with other domains or a password. */
export async function isStillLive(
  store: Parameters<typeof readPlans>[0],
  record: TargetRecord,
  transaction: string,
): Promise<boolean> {
  const admissions = admissionsOf(record);
  const [latest, deployed] = [admissions[0], admissions.find((one) => one.transaction === transaction)];
  if (latest === undefined || deployed === undefined) return false;
  return latest === deployed || differsOnlyInDomains(...Object.values(await readPlans(store, [latest, deployed])));
}
