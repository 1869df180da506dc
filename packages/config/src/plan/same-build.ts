import { digestJson } from '@idunn/kernel';
import type { AnyPlan } from '../model/site.ts';
import { isAutoSandbox } from './auto-runner.ts';

/** Whether a service enters a region while its build inputs stay the same. It can then reuse its live files. */
export const onlyEntersRegion = (plan: AnyPlan, earlier: AnyPlan): boolean =>
  plan.region !== undefined && earlier.region === undefined && buildInputsDigest(plan) === buildInputsDigest(earlier);

/**
 * Whether the build inputs stay the same, except that steps which ran on the machine now get the default sandbox. They
 * may fail there, so a release that has served keeps its files.
 */
export function onlyEntersSandbox(plan: AnyPlan, earlier: AnyPlan): boolean {
  const runners = Object.entries(plan.runners).map(([name, grant]) => {
    const old = earlier.runners[name];
    if (grant.kind !== 'bubblewrap' || !isAutoSandbox(grant) || old?.kind !== 'host-native') return [name, grant];
    const { mounts: _mounts, limits: _limits, network: _network, ...onMachine } = grant;
    return [name, { ...onMachine, kind: old.kind }];
  });
  const outside = buildInputsDigest({ ...plan, runners: Object.fromEntries(runners) });
  return outside !== buildInputsDigest(plan) && outside === buildInputsDigest(earlier);
}

const buildInputsDigest = ({
  source,
  steps,
  artifacts,
  inputs,
  runners,
  launch,
  cacheClearedBy = '',
}: AnyPlan): string =>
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
  const isSame = plan.launch !== undefined && digestWithoutVariables(plan) === digestWithoutVariables(earlier);
  return isSame && !asksForRebuild(plan, earlier);
}

/**
 * Whether the binding was edited without changing any setting, which is how an operator forces a rebuild. A staging is
 * exempt, because the edit may have been to its `[copy]` table.
 */
export const asksForRebuild = (plan: AnyPlan, earlier: AnyPlan): boolean =>
  earlier.filesFrom === undefined &&
  plan.stagingOf === undefined &&
  plan.bindingDigest !== earlier.bindingDigest &&
  variablesDigest(plan) === variablesDigest(earlier) &&
  digestWithoutVariables(plan) === digestWithoutVariables(earlier);

const variablesDigest = ({ launch }: AnyPlan): string =>
  digestJson([launch?.environment ?? null, launch?.secrets ?? null]);

const digestWithoutVariables = (plan: AnyPlan): string =>
  digestJson({
    ...plan,
    launch: { ...plan.launch, environment: null, secrets: null },
    source: { ...plan.source, selection: null },
    bindingDigest: null,
    unasked: null,
    filesFrom: null,
    promoted: null,
  });
