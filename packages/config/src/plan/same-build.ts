import { digestJson } from '@idunn/kernel';
import type { AnyPlan } from '../model/site.ts';

/** Whether a service enters a region with nothing changed that a step sees. It then keeps the files that are live. */
export const onlyEntersRegion = (plan: AnyPlan, earlier: AnyPlan): boolean =>
  plan.region !== undefined && earlier.region === undefined && buildInputsOf(plan) === buildInputsOf(earlier);

const buildInputsOf = ({ source, steps, artifacts, inputs, runners, launch, cacheClearedBy = '' }: AnyPlan): string =>
  digestJson([
    { ...source, selection: null },
    steps,
    artifacts,
    inputs,
    runners,
    cacheClearedBy,
    launch?.program ?? null,
  ]);

/** Whether a plan can reuse the files of an earlier one: only the service's variables differ, which no step sees. */
export function differsOnlyInVariables(plan: AnyPlan, earlier: AnyPlan): boolean {
  const isSame = plan.launch !== undefined && withoutVariables(plan) === withoutVariables(earlier);
  return isSame && !asksForRebuild(plan, earlier);
}

/** A binding edit that changes no setting is how an operator forces a rebuild. In a staging, it may be `[copy]`. */
export const asksForRebuild = (plan: AnyPlan, earlier: AnyPlan): boolean =>
  earlier.filesFrom === undefined &&
  plan.stagingOf === undefined &&
  plan.bindingDigest !== earlier.bindingDigest &&
  variablesOf(plan) === variablesOf(earlier) &&
  withoutVariables(plan) === withoutVariables(earlier);

const variablesOf = ({ launch }: AnyPlan): string => digestJson([launch?.environment ?? null, launch?.secrets ?? null]);

const withoutVariables = (plan: AnyPlan): string =>
  digestJson({
    ...plan,
    launch: { ...plan.launch, environment: null, secrets: null },
    source: { ...plan.source, selection: null },
    bindingDigest: null,
    unasked: null,
    filesFrom: null,
    promoted: null,
  });
