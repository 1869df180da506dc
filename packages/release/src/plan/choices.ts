import type { Plan } from '../model/plan.ts';
import type { BuildChoices } from '../ports/release-port.ts';

/**
 * A compiled plan under what its requester chose. What was not chosen anew is taken from the plan that served last, so
 * that a plain `up` afterwards changes nothing.
 */
export function withClearedCache(plan: Plan, choices: BuildChoices | undefined, served: Plan | null): Plan {
  const cacheClearedBy = choices?.clearCache ?? served?.cacheClearedBy;
  const isCached = plan.steps.some(({ cache }) => cache !== undefined);
  return cacheClearedBy === undefined || !isCached ? plan : { ...plan, cacheClearedBy };
}
