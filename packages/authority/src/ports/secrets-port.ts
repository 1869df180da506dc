import type { Plan } from '@idunn/config';

/**
 * The values that stored secrets had before their last change. Each has users, which are ids of activations,
 * transactions or operations. Any other id gets the current values.
 */
export interface PreviousSecretsPort {
  /** Returns a plan whose launch reads the values that `user` has. It is the same object if those are all current. */
  planFor(plan: Plan, user: string): Promise<Plan>;
  /** Gives the values of `user` to its successors, durably. Safe to repeat. */
  passOn(target: string, user: string, successors: readonly string[]): Promise<void>;
}
