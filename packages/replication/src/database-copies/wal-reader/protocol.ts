import type { Mark } from '@idunn/region';
import type { StorePosition } from '../../copies/store-copier.ts';
import type { Span } from '../piece.ts';
import type { DatabasePlace } from './open-database.ts';

/** A WAL reader that speaks another version is replaced, at the price of a full copy of each database. */
export const WAL_READER_VERSION = 1;

/** A log that reaches this size is restarted. */
export const LOG_LIMIT_BYTES = 32 * 1_048_576;

export interface HeldStore extends DatabasePlace {
  /** The directory of this database's cursor and spool files. No other database uses it. */
  readonly directory: string;
}

/** Every order is self-contained, so that a newly started WAL reader can execute it. */
export interface HoldOrder extends HeldStore {
  readonly stamp: number;
  readonly source: StorePosition | null;
}

export interface CutOrder extends HoldOrder {
  /**
   * `stored` is the newest position that the bucket can restore under `stamp`. `highest` is the highest position that
   * any piece there names.
   */
  readonly stored: number;
  readonly highest: number;
  /** If true, the WAL reader may checkpoint and restart the log after spooling it. */
  readonly mayTidy: boolean;
  readonly logLimitBytes: number;
}

export type CutAnswer =
  /**
   * `position` contains everything committed before `untilMs`. `waiting` lists the spooled pieces that lead to it, or
   * the first of them.
   */
  | {
      readonly kind: 'cut';
      readonly position: number;
      readonly untilMs: number;
      readonly waiting: readonly Span[];
      /** The piece was made for an earlier request, and may lack commits made before this request. */
      readonly isEarlier?: true;
    }
  /** `percent` is the progress of a full copy. */
  | { readonly kind: 'at-work'; readonly percent: number | null };

export interface WalReaderProtocol {
  readonly asks: {
    readonly hello: object;
    readonly hold: HoldOrder;
    readonly cut: CutOrder;
    /** Declares that the database's content is exactly that of the position `at`, and has not been opened. */
    readonly adopt: HeldStore & { readonly at: StorePosition };
    /** Spools the new commits, and then writes all pages of the database at that position into `file`. */
    readonly snapshot: HoldOrder & { readonly file: string };
    /** Forces the next spool file (piece) to be a full copy of the database. */
    readonly renew: HoldOrder;
    /** `forget`: the database is being moved out of the state root. */
    readonly release: HeldStore & { readonly forget: boolean };
    readonly readMark: DatabasePlace;
    readonly writeMark: DatabasePlace & { readonly mark: Mark };
    readonly end: object;
  };
  readonly answers: {
    readonly hello: { readonly pid: number; readonly version: number };
    readonly hold: { readonly base: StorePosition | null };
    readonly cut: CutAnswer;
    readonly adopt: null;
    readonly snapshot: { readonly position: number } | null;
    readonly renew: null;
    readonly release: null;
    readonly readMark: Mark | null;
    readonly writeMark: null;
    readonly end: null;
  };
  readonly notice: object;
}
