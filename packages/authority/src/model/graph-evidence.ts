import type { GraphNode } from '@idunn/readiness';

/** A release of another target that may have a process. */
export interface NeighbourRelease {
  readonly node: GraphNode;
  /** `starts`: its transaction is at the gate before the start. `runs`: it is on duty, or past that gate. */
  readonly stage: 'starts' | 'runs' | 'leaves';
}

/** What was read of other targets for one decision. */
export interface GraphEvidence {
  /** By capability: why its provider is not Ready, or `null` if it is. What is left out was not read (I10). */
  readonly providers: Readonly<Record<string, string | null>>;
  /** Those that the transaction may clash with, or that need its target. */
  readonly neighbours: readonly NeighbourRelease[];
}
