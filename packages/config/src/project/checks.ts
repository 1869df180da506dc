// A service's own checks, which run on the copy before a deployment.
import type { LaunchContract, Plan } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';

/** Each service of a compose file that has this profile is a check. */
export const CHECK_PROFILE = 'idunn-check';
/** The name of a recipe's one check. */
export const RECIPE_CHECK = '[check]';
/** A browser needs minutes on a small server, where a copy gets only what the live version leaves. */
const LEAST_CHECKS_MS = 300_000;

export const checksOf = (launch: LaunchContract): readonly string[] =>
  projectOf(launch)?.checks ?? (launch.check === undefined ? [] : [RECIPE_CHECK]);

/** The time for all checks together. 0 if there is none. */
export const checksMs = ({ launch, rehearsal }: Pick<Plan, 'launch' | 'rehearsal'>): number =>
  checksOf(launch).length === 0 ? 0 : Math.max(LEAST_CHECKS_MS, rehearsal?.timeoutMs ?? 0);
