// Decides whether two deployments are one version to the watch.
import { type Admission, admissionsOf, type TargetRecord } from '@idunn/authority';
import { differsOnlyInDomains } from '@idunn/config';
import { readPlans } from '../../core/records.ts';

export interface VersionSources {
  readonly store: Parameters<typeof readPlans>[0];
  readonly ranWithOtherSecrets: (earlier: Admission, later: Admission) => Promise<boolean>;
}

/**
 * Whether the later deployment changed only what a rollback keeps: domains, the password, or the binding's text. A plan
 * holds no secret's value, so plans that look alike may still be two versions.
 */
export async function isSameVersion(
  { store, ranWithOtherSecrets }: VersionSources,
  earlier: Admission,
  later: Admission,
): Promise<boolean> {
  const plans = Object.values(await readPlans(store, [later, earlier]));
  return differsOnlyInDomains(...plans) && !(await ranWithOtherSecrets(earlier, later));
}

/** Whether what this transaction deployed is still the newest version. */
export async function isStillLive(
  sources: VersionSources,
  record: TargetRecord,
  transaction: string,
): Promise<boolean> {
  const admissions = admissionsOf(record);
  const [latest, deployed] = [admissions[0], admissions.find((one) => one.transaction === transaction)];
  if (latest === undefined || deployed === undefined) return false;
  return latest === deployed || isSameVersion(sources, deployed, latest);
}
