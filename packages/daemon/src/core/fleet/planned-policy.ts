import type { DeepReadonly, PlannedPolicy } from '@idunn/client';
import { type AnyPlan, shareOf } from '@idunn/config';
import { readPolicy } from '@idunn/release';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import type { DaemonContext } from '../context.ts';

/** The policy shown in a plan's preview. Planning has already refused an invalid policy. */
export async function plannedPolicy(
  { fleet, store }: DaemonContext,
  plan: AnyPlan,
): Promise<DeepReadonly<PlannedPolicy> | null> {
  const bound = fleet.last.fleet.bindings.get(plan.target);
  const read = bound === undefined ? null : await readPolicy(fleet.directory, bound);
  if (read?.ok !== true || read.value === null) return null;
  const { name, digest, trust, rollout } = read.value.policy;
  const named = { name, digest, trust: trust !== undefined };
  if (rollout === undefined) return { ...named, rollout: null };
  const incumbent = await admittedDossier(store, plan.target);
  const share = incumbent === null ? null : shareOf(plan, incumbent.plan);
  return { ...named, rollout: { ...rollout, shareOf: share?.ok === true ? share.value : null } };
}
