import type { LeasePort } from '@idunn/authority';
import type { DigestMemo } from '@idunn/release';
import type { Bubblewrap, FindSandbox } from '@idunn/system';
import type { WorkloadDriverOptions } from '../activations/options.ts';
import type { Managers } from '../supervisor/manager.ts';

/** The options of the process driver. Paths are absolute and local. */
export interface ProcessDriverOptions extends WorkloadDriverOptions {
  /** Needed to rehearse attended programs. */
  readonly rehearsal?: {
    /** A dedicated directory for the logs and state copies of rehearsals. */
    readonly directory: string;
    /**
     * An alternative directory for the copies that workload users can reach, because the copier runs as one of them.
     */
    readonly copies?: string;
    /** The command that runs and probes a program. The path of its orders is appended. */
    readonly rehearser: readonly [string, ...string[]];
    /** Finds the sandbox that confines a program to its copy. By default, bubblewrap in a standard location. */
    readonly sandbox?: FindSandbox;
  };
  /** Needed for plans that name a process manager. */
  readonly managers?: Managers;
  /** Needed for command probes under a manager. The path of the launcher's orders is appended. */
  readonly probeServer?: readonly [string, ...string[]];
  /** What makes the state read-only for `idunn exec`; by default `bwrap` in one of the usual places. */
  readonly bubblewrap?: Bubblewrap;
  /** Idunn's own directories, all states, and the files of secrets. An isolated program sees none of them. */
  readonly hidden?: () => readonly string[];
  /** Reads who holds the lease. Without it, programs with their own users never get access to their state. */
  readonly lease?: Pick<LeasePort, 'read'>;
  /** Digests that planning has already computed, so that an interpreter is read once. */
  readonly digests?: Pick<DigestMemo, 'recall'>;
  /** Look for a control group hierarchy (the default), or do without. */
  readonly controlGroups?: 'when-available' | 'never';
  /** The name for its control groups; by default the fleet's. */
  readonly groupName?: string;
  /** The control group that is delegated to the fleet (`delegatedGroup`), as a path of the unified hierarchy. */
  readonly delegated?: string | null;
  /** The polling interval that catches deaths for which no event arrived. */
  readonly repairMs?: number;
  /** How long to wait for a process to disappear after SIGKILL. */
  readonly killMs?: number;
}
