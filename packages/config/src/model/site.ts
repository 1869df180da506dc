import { posix } from 'node:path';
import type { SiteContract } from '@idunn/schemas/plan-types';
import type { Plan } from './plan.ts';

/** The plan fields that only a target with a process has. */
type OfProcess =
  | 'launch'
  | 'health'
  | 'continuity'
  | 'state'
  | 'rehearsal'
  | 'capabilities'
  | 'contracts'
  | 'graph'
  | 'rollout'
  | 'replicas'
  | 'transition';

/** The plan of a static release: a sealed tree and no process. */
export interface StaticPlan extends Omit<Plan, OfProcess | 'schema'> {
  readonly schema: 'idunn.static-plan/v1';
  readonly site: SiteContract;
  /** Declared so that `launch` can be read from either kind of plan. */
  readonly launch?: never;
}

/** The plan of a service or of a static site. */
export type AnyPlan = Plan | StaticPlan;

export const isStaticPlan = (plan: AnyPlan): plan is StaticPlan => plan.schema === 'idunn.static-plan/v1';

/** The paths outside Idunn's own directories that a static release uses. The link itself is never followed. */
export const sitePaths = ({ releaseRoot, currentLink, carry }: SiteContract): readonly string[] => [
  releaseRoot,
  posix.dirname(currentLink),
  ...(carry === null ? [] : [carry.source]),
];
