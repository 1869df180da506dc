import { deployment, restart, rollout, SHAPES, type Small } from './kinds.ts';

const shapes = Object.keys(SHAPES) as (keyof typeof SHAPES)[];

/** Every small world that is explored until no state is left. */
export const EXPLORATIONS: readonly Small[] = [
  ...shapes.map((shape) => deployment(shape, { crash: 1, freeze: 1 })),
  ...shapes.map((shape) => deployment(shape, { late: 1 })),
  restart('stateful, routed', { crash: 1, death: 1, freeze: 1 }),
  restart('behind a gate', { crash: 1, death: 1 }),
  restart('stateless, routed', { crash: 1, death: 1 }),
  deployment('stateful, routed', { death: 1 }),
  // This world checks that a new engine also watches a candidate that the crashed engine had started.
  deployment('stateless, routed', { crash: 1, death: 1, freeze: 1 }, { mortal: 'candidate' }),
  rollout('clients', { crash: 1, freeze: 1 }),
  rollout('reads', { crash: 1 }),
  rollout('clients', { death: 1 }, { mortal: 'candidate' }),
  rollout('clients', { crash: 1 }, { answersBadly: true }),
];
