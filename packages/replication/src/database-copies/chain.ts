// Names the pieces of a database's copy, and selects the chain of pieces that restores a position. A piece contains
// either the full database or the pages that changed between two positions.

import type { Span } from './piece.ts';

const DIGITS = 12;

/**
 * A piece's name in the bucket. The name of a merged piece includes the time of its content, because the object's own
 * timestamp is later.
 */
export function nameOf({ from, to }: Span, mergedMs?: number): string {
  const span = [from, to].map((position) => String(position).padStart(DIGITS, '0')).join('-');
  return mergedMs === undefined ? span : `${span}-${Math.trunc(mergedMs)}`;
}

export function spanOf(name: string): (Span & { readonly mergedMs: number | null }) | null {
  const [, from, to, mergedMs] = /^(\d{12})-(\d{12})(?:-(\d+))?$/.exec(name) ?? [];
  if (from === undefined) return null;
  return { from: Number(from), to: Number(to), mergedMs: mergedMs === undefined ? null : Number(mergedMs) };
}

export const isFull = ({ from }: Span): boolean => from === 0;

/** The longest chain of change pieces from `start`, not beyond `limit`. */
function walk<P extends Span>(pieces: readonly P[], start: number, limit: number): readonly P[] {
  const changes = pieces.filter((piece) => !isFull(piece) && piece.to <= limit).toSorted((a, b) => a.from - b.from);
  const path: P[] = [];
  let position = start;
  let best: P | null = null;
  for (const piece of changes) {
    if (piece.from > position && best !== null) {
      path.push(best);
      position = best.to;
      best = null;
    }
    if (piece.from > position) break;
    // A piece that starts earlier also fits, because it holds the pages as of its end.
    if (piece.to > (best?.to ?? position)) best = piece;
  }
  return best === null ? path : [...path, best];
}

/** The latest full piece, followed by the gapless chain of changes up to `limit`. Empty if there is no full piece. */
export function newestChain<P extends Span>(pieces: readonly P[], limit = Number.POSITIVE_INFINITY): readonly P[] {
  const [base] = pieces.filter((piece) => isFull(piece) && piece.to <= limit).toSorted((a, b) => b.to - a.to);
  return base === undefined ? [] : [base, ...walk(pieces, base.to, limit)];
}

export const endOf = (chain: readonly Span[]): number => chain.at(-1)?.to ?? 0;

/**
 * The pieces that take a database from position `from` to exactly `to`, or `null` if no chain does. A `from` of 0 means
 * that there is no database yet.
 */
export function chainTo<P extends Span>(pieces: readonly P[], from: number, to: number): readonly P[] | null {
  if (from === to) return [];
  const onward = from === 0 ? [] : walk(pieces, from, to);
  const chain = endOf(onward) === to && onward.length > 0 ? onward : newestChain(pieces, to);
  return chain.length > 0 && endOf(chain) === to ? chain : null;
}
