import { type Plan, type StateContract, traitsOf } from '@idunn/config';

/** A plan as one replica runs it. It is derived on use, and never stored. */
export interface ReplicaPlan extends Plan {
  /** The state whose lease the first replica holds. This replica has only a role in its database. */
  readonly sharedState?: StateContract;
}

/**
 * The plan of a further replica. The lease, and everything that runs under it, belongs to the first replica. So a
 * further one is deployed and restarted like a service without state.
 */
export function withoutLease(plan: Plan): ReplicaPlan {
  if (plan.state === null) return plan;
  const { companions: _companions, jobs: _jobs, ...launch } = plan.launch;
  const { transition: _transition, ...rest } = plan;
  return { ...rest, launch, state: null, rehearsal: null, sharedState: plan.state };
}

/** The state that the program uses, with or without its lease. */
export const usedState = ({ state, sharedState }: ReplicaPlan): StateContract | null => sharedState ?? state;

/** Like `usedState`, but `null` unless the state is fenced by login. */
export function loginState(plan: ReplicaPlan): StateContract | null {
  const state = usedState(plan);
  return traitsOf(state).isFencedByLogin ? state : null;
}
