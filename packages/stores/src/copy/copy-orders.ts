import type { StateStore } from '@idunn/config';
import type { CopyFinding, LossKind, SourceFile } from '@idunn/kernel/state-files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { NameListing } from './walk.ts';

/** The number of rows, by `STORE/TABLE`. */
export type RowCounts = Readonly<Record<string, number>>;

/** The copier's instructions, sent as one JSON text on stdin. */
export interface CopyOrders {
  /** The live state. It is only read. */
  readonly from: string;
  /** A new directory for the copy. */
  readonly to: string;
  readonly stores: readonly StateStore[];
  readonly limitBytes: number;
  /** The copy is a backup and no program runs on it. Its databases are checked and all links are kept. */
  readonly isKept?: boolean;
  /** Limits the copy of the file stores to these entries. */
  readonly only?: NameListing;
  /** Copy nothing, and only check the databases in `from`, which must not be in use. */
  readonly checksOnly?: boolean;
  /** With `checksOnly`, also count the rows. */
  readonly countsRows?: boolean;
  /** Idunn keeps its lease row in the declared databases, so none of them can be encrypted. */
  readonly carriesLease?: boolean;
  /** The databases passed the check before, so rows that now clearly violate their schema count as damage. */
  readonly wasSound?: boolean;
  /**
   * For a program with its own users: the state's owner, to whom the copier switches before reading. `root` is for a
   * state that no such user can read; the copier then reads only pinned files.
   */
  readonly as?: RunsAs | 'root';
  /** When copying as root: the program's users. Only their files may have hard links. */
  readonly owners?: SourceFile['owners'];
  /** The copy is for a rehearsal, and may lack what is too large. */
  readonly trial?: TrialOrders;
}

export interface TrialOrders {
  /** The operator set the limit. Data that exceeds it and cannot be reduced is refused. */
  readonly isLimitStrict: boolean;
  /** Keep the links that lead out of the stores. */
  readonly keepsLinks: boolean;
  /** The stores that may lie under an overlay, if the `UID:GID:` of their files starts with `owner`. */
  readonly overlay?: { readonly stores: readonly string[]; readonly owner: string };
}

/** A store of files whose copy holds only its databases. */
export interface Overlay {
  readonly store: string;
  /** The paths in the live store that the overlay hides. */
  readonly masked: readonly string[];
}

export type CopyAnswer =
  /** The findings are present only for a copy that is kept. */
  | {
      readonly kind: 'copied';
      readonly bytes: number;
      readonly losses?: readonly CopyFinding<LossKind>[];
      readonly omissions?: readonly string[];
      readonly warnings?: readonly string[];
      readonly servers?: readonly string[];
      readonly rows?: RowCounts;
      /** `overlays` and `leftOut` are present only for a rehearsal. */
      readonly overlays?: readonly Overlay[];
      readonly leftOut?: readonly string[];
    }
  /** The copier measured the size before it wrote anything. */
  | { readonly kind: 'too-large'; readonly bytes: number }
  | { readonly kind: 'no-space'; readonly bytes: number; readonly freeBytes: number }
  /** `denied`: the copier's user may not read all of the state. */
  | { readonly kind: 'failed' | 'denied'; readonly because: string };

export const sourceAt = (name: string, { as, owners }: Pick<CopyOrders, 'as' | 'owners'>): SourceFile => ({
  name,
  isForeign: as === 'root',
  owners,
});
