import type { CountedSize } from '@idunn/authority';

/** A database with more tables is not counted. */
export const TABLE_LIMIT = 2_000;
/** How long a comparison goes on counting a root's files, its SQLite databases, or a server's large tables. */
export const FULL_COUNT_MS = 15_000;
/** How long it then samples those that were too large. */
export const SAMPLE_MS = 10_000;
const NAME_CHARACTERS = 200;

/** What was seen of a table or a folder, and how much it may hold in all. */
export interface SizeTally {
  readonly count: number;
  readonly estimate: number;
  readonly isExact: boolean;
}

export const sizeOf = (name: string, { count, estimate, isExact }: SizeTally): CountedSize => ({
  name: name.slice(0, NAME_CHARACTERS).toWellFormed(),
  count,
  ...(!isExact && { estimate: Math.round(Math.max(count, estimate)) }),
});

/** What one scan of a database or of a root's files has found. */
export interface PlaceReading {
  readonly kind: 'sqlite' | 'server' | 'files';
  readonly root: string;
  readonly path: string;
  /** `null` if it could not be counted. */
  readonly sizes: readonly CountedSize[] | null;
  /** The tables that could not be counted, although the others were. */
  readonly skipped?: readonly string[];
  /** Changes when a program writes there. */
  readonly stamp?: string;
}
