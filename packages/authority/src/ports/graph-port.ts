import type { Outcome } from '@idunn/kernel';

/** One target of a command over several. */
export interface OrderedTarget {
  readonly target: string;
  /** Those of the same order that must have ended well before it begins. */
  readonly after: readonly string[];
  /** Who needs it, where the command did not name it. */
  readonly neededBy: readonly string[];
  /** For its `up` command: the dependents that lose what they need until they are deployed too. Absent: none. */
  readonly movesWith?: readonly string[];
}

export interface DeploymentOrder {
  /** Each after those that it waits for. */
  readonly targets: readonly OrderedTarget[];
  /** Admitted providers that serve as they are. */
  readonly reused: readonly Omit<OrderedTarget, 'after'>[];
}

/** Resolves the capability graph. It changes nothing, and a refusal names the whole path. */
export interface GraphPort {
  /** Whether `orderUp` could add anybody to this target. It fetches nothing. */
  mayLackProviders(target: string): Promise<boolean>;
  /** These targets as their sources are now, and the providers that they lack. */
  orderUp(
    asked: readonly { readonly target: string; readonly ref: string | null }[],
    signal: AbortSignal,
  ): Promise<Outcome<DeploymentOrder>>;
  /** Exactly these targets, providers first, as they are admitted. */
  orderAdmitted(targets: readonly string[]): Promise<DeploymentOrder>;
}
