import type { Mark } from '@idunn/region';
import type { StorePosition } from '../../copies/store-copier.ts';
import type { Span } from '../piece.ts';
import type { DatabasePlace } from './open-database.ts';

/** A guard process that speaks another version is replaced, at the price of a full copy of each database. */
export const GUARD_VERSION = 1;

/** A log that has grown to this size is begun anew. */
export const LOG_LIMIT_BYTES = 32 * 1_048_576;

export interface Guarded extends DatabasePlace {
  /** Private to this database: its cursor and its spool. */
  readonly directory: string;
}

/** Every order says all, so that a guard process that is new understands it. */
export interface HoldOrder extends Guarded {
  readonly stamp: number;
  readonly source: StorePosition | null;
}

export interface CutOrder extends HoldOrder {
  /** The newest position that the bucket can restore under `stamp`, and the highest that any of its pieces names. */
  readonly stored: number;
  readonly highest: number;
  /** Checkpoints and a new log may follow the cut. */
  readonly mayTidy: boolean;
  readonly logLimitBytes: number;
}

export type CutAnswer =
  /** `position` holds all that was committed before `untilMs`, and `waiting` leads to it or toward it. */
  | {
      readonly kind: 'cut';
      readonly position: number;
      readonly untilMs: number;
      readonly waiting: readonly Span[];
      /** It was cut for an earlier order, and may lack what was committed before this one. */
      readonly isEarlier?: true;
    }
  /** `percent` is of a full copy. */
  | { readonly kind: 'at-work'; readonly percent: number | null };

export interface GuardProtocol {
  readonly asks: {
    readonly hello: object;
    readonly hold: HoldOrder;
    readonly cut: CutOrder;
    /** The database is exactly `at`, and nobody has opened it. */
    readonly adopt: Guarded & { readonly at: StorePosition };
    /** Cuts, and writes all pages at that position into `file`. */
    readonly snapshot: HoldOrder & { readonly file: string };
    /** The next piece is to be a full one. */
    readonly renew: HoldOrder;
    /** `forget`: the database leaves its place. */
    readonly release: Guarded & { readonly forget: boolean };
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
