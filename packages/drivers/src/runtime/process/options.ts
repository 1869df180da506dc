import type { LeasePort } from '@idunn/authority';
import type { DigestMemo } from '@idunn/release';
import type { Bubblewrap } from '../../system/sandbox/find.ts';
import type { WorkloadDriverOptions } from '../activations/options.ts';
import type { Managers } from '../supervisor/manager.ts';
import type { FindSandbox } from './rehearsal/sandbox.ts';

/** What the process driver is made of. Paths are absolute and belong to this machine. */
export interface ProcessDriverOptions extends WorkloadDriverOptions {
  /** Needed to rehearse attended programs. */
  readonly rehearsal?: {
    /** Where rehearsals keep their logs and copies: a place of its own with room for them. */
    readonly directory: string;
    /** Another place for the copies, which the users of workloads can reach: the copier runs as one of them. */
    readonly copies?: string;
    /** The program that runs another and probes it, by argv; the path of its orders is added. */
    readonly rehearser: readonly [string, ...string[]];
    /** What keeps a program to its copy; by default bubblewrap, where it is in one of the usual places. */
    readonly sandbox?: FindSandbox;
  };
  /** Needed for plans that name a process manager. */
  readonly managers?: Managers;
  /** What makes the state read-only for `idunn exec`; by default `bwrap` in one of the usual places. */
  readonly bubblewrap?: Bubblewrap;
  /** Who holds a state, where programs have users of their own; without it their states are never opened to them. */
  readonly lease?: Pick<LeasePort, 'read'>;
  /** Digests that planning has made already, so that an interpreter is read once. */
  readonly digests?: Pick<DigestMemo, 'recall'>;
  /** Look for a control group hierarchy (the default), or do without. */
  readonly controlGroups?: 'when-available' | 'never';
  /** What its control groups are named after; by default the fleet. */
  readonly groupName?: string;
  /** The control group that is delegated to the fleet (`delegatedGroup`), as a path of the unified hierarchy. */
  readonly delegated?: string | null;
  /** How often the deaths of watched processes are looked for beside the events, in milliseconds. */
  readonly repairMs?: number;
  /** How long a program that SIGKILL was sent to may take to be seen gone, in milliseconds. */
  readonly killMs?: number;
}
