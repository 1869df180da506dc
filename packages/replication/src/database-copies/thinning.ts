import { isFull } from './chain.ts';
import type { Span } from './piece.ts';

interface Timed extends Span {
  readonly timeMs: number;
}

/** Changes older than `ageMs` are merged into one piece per window. The coarsest tier comes first. */
const TIERS = [
  { ageMs: 7_200_000, windowMs: 300_000 },
  { ageMs: 120_000, windowMs: 30_000 },
] as const;

export interface Thinning<P> {
  /** Pieces that no restore within `keepMs` needs. */
  readonly needless: readonly P[];
  /** Gapless runs of changes, oldest first. Each run is to be merged into one piece. */
  readonly runs: readonly (readonly P[])[];
}

/**
 * Plans which of a database's pieces to delete and to merge. The newest position stays restorable, even if clocks are
 * wrong.
 */
export function thinning<P extends Timed>(pieces: readonly P[], nowMs: number, keepMs: number): Thinning<P> {
  // The newest full piece older than `keepMs` is the base of the earliest restore. Nothing before it is needed.
  const basePosition = Math.max(
    0,
    ...pieces.filter((p) => isFull(p) && p.timeMs <= nowMs - keepMs).map(({ to }) => to),
  );
  const needless = pieces.filter((piece) => isFull(piece) && piece.to < basePosition);
  const runs: P[][] = [];
  let last: P | null = null;
  const changes = pieces.filter((piece) => !isFull(piece)).toSorted((a, b) => a.from - b.from || b.to - a.to);
  for (const piece of changes) {
    // A piece that a merged piece covers was left by an interrupted merge.
    if (piece.to <= Math.max(basePosition, last?.to ?? 0)) {
      needless.push(piece);
      continue;
    }
    const window = windowOf(piece, nowMs);
    const continuesRun = last?.to === piece.from && window !== null && window === windowOf(last, nowMs);
    if (continuesRun) runs.at(-1)?.push(piece);
    else runs.push([piece]);
    last = piece;
  }
  return { needless, runs: runs.filter((run) => run.length > 1) };
}

/** The window that a piece falls in, once all of that window is old enough. */
function windowOf({ timeMs }: Timed, nowMs: number): string | null {
  for (const { ageMs, windowMs } of TIERS) {
    const index = Math.floor(timeMs / windowMs);
    if ((index + 1) * windowMs <= nowMs - ageMs) return `${windowMs}:${index}`;
  }
  return null;
}
