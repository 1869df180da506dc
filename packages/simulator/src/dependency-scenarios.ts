// Scenarios with targets that depend on each other or conflict.
import type { PlannedDependency } from '@idunn/config';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import type { TargetShape } from './world/sources.ts';

const PLAIN: TargetShape = { stores: 1, routed: true };
const UNRELATED = { dependencies: [], after: [], before: [], conflicts: [] };

const deploys = (times: Readonly<Record<string, number>>): Scenario['deploys'] =>
  Object.entries(times).map(([target, atMs]) => ({ target, atMs, behaviour: 'good', revision: 1 }));

/** `app` needs `db`. Each is deployed at its time. */
export function depending(kind: PlannedDependency['kind'], times: Record<string, number>, shape = PLAIN): Scenario {
  const dependencies = [{ kind, capability: 'events', schema: 'events-v1', provider: 'db' }];
  const shapes = {
    app: { ...shape, graph: { ...UNRELATED, dependencies } },
    db: { ...PLAIN, provides: true as const },
  };
  return { ...NO_FAULTS, seed: 1, shapes, deploys: deploys(times) };
}

/** Only the recipe of `app` says that it conflicts with `other`. */
export const conflicting = (times: Record<string, number>): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { ...PLAIN, graph: { ...UNRELATED, conflicts: ['other'] } }, other: PLAIN },
  deploys: deploys(times),
});
