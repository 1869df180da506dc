import type { StateStore } from '@idunn/release';
import type { RunsAs } from '../../system/user/words.ts';
import type { CopyFinding, LossKind } from './findings.ts';

/** What the copier is told, in its environment's place on stdin: one JSON text, then silence until it has ended. */
export interface CopyOrders {
  /** The state as it lives; only ever read. */
  readonly from: string;
  /** A new directory for the copy. */
  readonly to: string;
  readonly stores: readonly StateStore[];
  readonly limitBytes: number;
  /** The copy is to be kept, and no program runs on it: its databases are checked, and all its links stay. */
  readonly isKept?: boolean;
  /** Nothing is copied: the databases in `from`, which nobody writes, are checked. */
  readonly checksOnly?: boolean;
  /** Idunn keeps its lease row in the declared databases, so none of them can be encrypted. */
  readonly carriesLease?: boolean;
  /** The databases had no finding before, so rows that now break their schema for certain are damage. */
  readonly wasSound?: boolean;
  /**
   * Where the program has users of its own: the one that owns the state, whom the copier becomes before it reads. Or
   * `root`, for a state that no user can read; the copier then reads nothing but what it has pinned.
   */
  readonly as?: RunsAs | 'root';
  /** As root: the users of the program. Only their files may have several links. */
  readonly owners?: readonly number[];
}

export type CopyAnswer =
  /** With its report, unless the copy is not to be kept. */
  | {
      readonly kind: 'copied';
      readonly bytes: number;
      readonly losses?: readonly CopyFinding<LossKind>[];
      readonly omissions?: readonly string[];
      readonly warnings?: readonly string[];
      readonly servers?: readonly string[];
    }
  /** Measured before anything was written. */
  | { readonly kind: 'too-large'; readonly bytes: number }
  | { readonly kind: 'no-space'; readonly bytes: number; readonly freeBytes: number }
  /** `denied`: its user may not read all of the state. */
  | { readonly kind: 'failed' | 'denied'; readonly because: string };
