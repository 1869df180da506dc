import { isFull } from './chain.ts';
import type { Span } from './piece.ts';

interface Timed extends Span {
  readonly timeMs: number;
}

/** Changes that are older than `ageMs` become one piece for each window. The coarsest comes first. */
const TIERS = [
  { ageMs: 7_200_000, windowMs: 300_000 },
  { ageMs: 120_000, windowMs: 30_000 },
] as const;

export interface Thinning<P> {
  /** Pieces that no restore within `keepMs` needs. */
  readonly needless: readonly P[];
  /** Runs of changes without a gap, oldest first, each of which is to become one piece. */
  readonly runs: readonly (readonly P[])[];
}

/** What keeps the pieces of one database few. The newest position stays restorable, whatever the clocks say. */
export function thinning<P extends Timed>(pieces: readonly P[], nowMs: number, keepMs: number): Thinning<P> {
  const oldest = Math.max(0, ...pieces.filter((p) => isFull(p) && p.timeMs <= nowMs - keepMs).map(({ to }) => to));
  const needless = pieces.filter((piece) => isFull(piece) && piece.to < oldest);
  const runs: P[][] = [];
  let last: P | null = null;
  const changes = pieces.filter((piece) => !isFull(piece)).toSorted((a, b) => a.from - b.from || b.to - a.to);
  for (const piece of changes) {
    // What a merged piece covers was left by a merge that was interrupted.
    if (piece.to <= Math.max(oldest, last?.to ?? 0)) {
      needless.push(piece);
      continue;
    }
    const window = windowOf(piece, nowMs);
    const joins = last?.to === piece.from && window !== null && window === windowOf(last, nowMs);
    if (joins) runs.at(-1)?.push(piece);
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
