import type { nodeOf } from '@idunn/config';

/** A release of another target that may have a process. */
export interface NeighbourRelease {
  readonly node: ReturnType<typeof nodeOf>;
  /** `starts`: its transaction is at the start gate. `runs`: it has a current replica, or is past that gate. */
  readonly stage: 'starts' | 'runs' | 'leaves';
}

/** The evidence about other targets for one decision. */
export interface GraphEvidence {
  /** For each capability, why its provider is not Ready, or `null` if it is. A missing key was not read (I10). */
  readonly providers: Readonly<Record<string, string | null>>;
  /** The releases that the transaction may conflict with, or that need its target. */
  readonly neighbours: readonly NeighbourRelease[];
}
