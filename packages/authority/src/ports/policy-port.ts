import type { Evidence } from '@idunn/kernel';
import type { NamedPolicy } from '@idunn/release';

/** The policy files of the fleet, as they are now. */
export interface PolicyPort {
  /** `absent`: the binding names none, which costs no read. `unknown`: it cannot be read, or has a fault. */
  read(target: string): Promise<Evidence<NamedPolicy>>;
  /** Tells of the targets for which `read` may answer something else now. Answers how to stop. */
  subscribe(listener: (targets: readonly string[]) => void): () => void;
}
