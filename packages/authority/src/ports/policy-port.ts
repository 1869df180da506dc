import type { NamedPolicy } from '@idunn/config';
import type { Evidence } from '@idunn/kernel';

/** The policy files of the fleet, as they are now. */
export interface PolicyPort {
  /** `absent`: the binding names no policy, so nothing is read. `unknown`: the policy is unreadable or invalid. */
  read(target: string): Promise<Evidence<NamedPolicy>>;
  /** Calls the listener with the targets whose policy may have changed. Returns a function that unsubscribes. */
  subscribe(listener: (targets: readonly string[]) => void): () => void;
}
