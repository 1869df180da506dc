import { digestJson } from '@idunn/kernel';
import type { AnyPlan } from '../model/site.ts';

/**
 * Whether a plan can reuse the files of an earlier one: only the service's variables differ, and no step sees those. A
 * binding edit that changes no setting is how an operator forces a rebuild, so it returns false.
 */
export function differsOnlyInVariables(plan: AnyPlan, earlier: AnyPlan): boolean {
  if (plan.launch === undefined || withoutVariables(plan) !== withoutVariables(earlier)) return false;
  return plan.bindingDigest === earlier.bindingDigest || variablesOf(plan) !== variablesOf(earlier);
}

const variablesOf = ({ launch }: AnyPlan): string => digestJson([launch?.environment ?? null, launch?.secrets ?? null]);

const withoutVariables = (plan: AnyPlan): string =>
  digestJson({
    ...plan,
    launch: { ...plan.launch, environment: null, secrets: null },
    source: { ...plan.source, selection: null },
    bindingDigest: null,
    unasked: null,
  });
