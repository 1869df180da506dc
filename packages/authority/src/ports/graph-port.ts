import type { Outcome } from '@idunn/kernel';

/** One target of a multi-target command. */
export interface OrderedTarget {
  readonly target: string;
  /** The targets in the same order that must succeed before this one begins. */
  readonly after: readonly string[];
  /** The targets that need this one, if the command did not name it. */
  readonly neededBy: readonly string[];
  /**
   * For its `up` command: the dependents that lose a capability until they are deployed too. Absent if there are none.
   */
  readonly movesWith?: readonly string[];
}

export interface DeploymentOrder {
  /** Each target comes after the targets that it waits for. */
  readonly targets: readonly OrderedTarget[];
  /** Admitted providers that keep serving unchanged. */
  readonly reused: readonly Omit<OrderedTarget, 'after'>[];
}

/** Resolves the capability graph. It changes nothing, and a refusal names the whole path. */
export interface GraphPort {
  /** Whether `orderUp` could add any provider for this target. Fetches nothing. */
  mayLackProviders(target: string): Promise<boolean>;
  /** Orders these targets by their current sources, and adds the providers that they lack. */
  orderUp(
    asked: readonly { readonly target: string; readonly ref: string | null }[],
    signal: AbortSignal,
  ): Promise<Outcome<DeploymentOrder>>;
  /** Orders exactly these targets by their admitted releases, providers first. */
  orderAdmitted(targets: readonly string[]): Promise<DeploymentOrder>;
}
