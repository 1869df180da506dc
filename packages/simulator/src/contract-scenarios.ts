// Scenarios that deploy revisions with different API contracts.
import type { Digest } from '@idunn/kernel';
import { contractChanges, pairOf } from '@idunn/release';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import { planFor, refOf, sealedFor, type TargetShape } from './world/sources.ts';

const SHAPE: TargetShape = { stores: 1, routed: true, contract: true };

/** Deploys these revisions one after the other; `world/contracts.ts` says what each offers. */
export const contracting = (...deploys: readonly (number | Partial<Scenario['deploys'][number]>)[]): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: SHAPE },
  deploys: deploys.map((one, index) => ({
    target: 'app',
    atMs: 10 + index * 600,
    behaviour: 'good',
    revision: 1,
    ...(typeof one === 'number' ? { revision: one } : one),
  })),
});

/** The pair digest that a refusal names for a change between these two revisions. */
export function pairBetween([from, to]: readonly [number, number]): Digest {
  const sideOf = (revision: number) => {
    const plan = planFor('app', refOf('good', revision), SHAPE, 'events-v1');
    return [plan, sealedFor(plan)] as const;
  };
  return pairOf(contractChanges(sideOf(from), sideOf(to)));
}
