import type { Outcome } from '@idunn/kernel';
import type { StillTree } from './orders.ts';

/** A copy of a store that shows all of it at one instant. */
export interface TreeSnapshot extends StillTree {
  /** Changes whenever the copy does. */
  readonly id: string;
  readonly bytes: number;
  /** How long the service stood still for it. */
  readonly frozenMs: number;
  /** The processor time that it took. */
  readonly cpuMs: number;
  /** Sentences on data that a program had only in memory, and could not be made to save. */
  readonly unsaved?: readonly string[];
}

export interface SnapshotRequest {
  readonly service: string;
  /** The state root, and the store's path in it. */
  readonly root: string;
  readonly path: string;
  /** Somebody waits for it, so there is no time for more passes that would shorten the freeze. */
  readonly isUrgent: boolean;
  /** An earlier snapshot, which is used again if nothing has changed it since. */
  readonly resumes?: TreeSnapshot | undefined;
}

/** Gives still copies of the stores of running services. */
export interface Snapshots {
  /** Brings the store's snapshot up to date, and keeps it unchanged while `use` runs. Refuses one that may be torn. */
  read<T>(
    request: SnapshotRequest,
    signal: AbortSignal,
    use: (snapshot: TreeSnapshot) => Promise<T>,
  ): Promise<Outcome<T>>;
}
