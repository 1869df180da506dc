import type { decide, decideContinuity } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { READS, TWO_STAGES } from '../rollout-scenarios.ts';
import type { Behaviour } from '../world/behaviour.ts';
import { planFor, refOf, type TargetShape } from '../world/sources.ts';
import type { FaultBudget } from './state.ts';

/** The one target of an exploration. */
export const TARGET = 'app';

/** The kinds of plan that the target's refs compile to. */
export interface CompiledRefs {
  readonly plans: ReadonlyMap<string, Plan>;
}

/** One small world to explore: a target, its incumbent, its candidate, and what may go wrong. */
export interface Small {
  readonly name: string;
  readonly shape: TargetShape;
  /** How the serving build behaves. `null` for a first deployment. */
  readonly incumbent: Behaviour | null;
  /** How the deployed build behaves. `null` if nothing is deployed. */
  readonly candidate: Behaviour | null;
  /** The candidate fails half of the requests of its share. */
  readonly answersBadly?: boolean;
  readonly budget: FaultBudget;
  /** Which programs may die. If the incumbent dies, its restart runs alongside the deployment. */
  readonly mortal: 'anyone' | 'candidate';
  /**
   * Whether programs, the observer and effects also advance between two writes of the engine. Otherwise only faults do.
   */
  readonly fine: boolean;
  readonly decide?: typeof decide | undefined;
  readonly decideContinuity?: typeof decideContinuity | undefined;
}

export const refs = ({ incumbent, candidate }: Small): readonly [incumbent: string, candidate: string] => [
  refOf(incumbent ?? 'good', 1),
  refOf(candidate ?? 'good', 2),
];

export const sourcesOf = (small: Small): CompiledRefs => ({
  plans: new Map(refs(small).map((ref) => [ref, planFor(TARGET, ref, small.shape, 'events-v1')])),
});

export const NO_FAULTS: FaultBudget = { crash: 0, death: 0, freeze: 0, late: 0, miss: 0 };

/** Every kind of target that has its own form of handover. */
export const SHAPES = {
  'stateful, routed': { stores: 1, routed: true },
  'behind a gate': { stores: 1, routed: true, attended: true },
  'stop-then-start': { stores: 1, routed: true, alone: true },
  'stateless, routed': { stores: 0, routed: true },
  'stateful, without a route': { stores: 1, routed: false },
} as const satisfies Record<string, TargetShape>;

/** A deployment of a good build over a good one. */
export const deployment = (
  shape: keyof typeof SHAPES,
  wrong: Partial<FaultBudget>,
  more: Partial<Small> = {},
): Small => ({
  name: `${shape}: ${toldOf(wrong)}${more.mortal === undefined ? '' : ` of the ${more.mortal}`}`,
  shape: SHAPES[shape],
  incumbent: 'good',
  candidate: 'good',
  budget: { ...NO_FAULTS, ...wrong },
  mortal: 'anyone',
  fine: false,
  ...more,
});

/** A deployment through two rollout stages. The move "a moment passes" is long enough to fill a stage's window. */
export const rollout = (of: 'clients' | 'reads', wrong: Partial<FaultBudget>, more: Partial<Small> = {}): Small => ({
  ...deployment('stateless, routed', wrong, more),
  name: deployment('stateless, routed', wrong, more).name.replace(
    /^[^:]+/,
    `two stages of ${of}${more.answersBadly === true ? ', badly answered' : ''}`,
  ),
  shape: { ...SHAPES['stateless, routed'], ...(of === 'reads' && READS), rollout: TWO_STAGES },
});

/** Nothing is deployed, and the serving program may die. */
export const restart = (shape: keyof typeof SHAPES, wrong: Partial<FaultBudget>): Small => ({
  ...deployment(shape, wrong, { candidate: null }),
  name: `${shape}, served: ${toldOf(wrong)}`,
});

const toldOf = (wrong: Partial<FaultBudget>): string =>
  Object.entries(wrong)
    .map(([of, times]) => `${times} ${of}`)
    .join(', ') || 'nothing goes wrong';
