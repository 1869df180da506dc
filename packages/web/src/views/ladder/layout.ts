import type { LadderAnswer, RungAnswer } from '@idunn/client';

/** An edge between two rows, numbered from the top. Edges that pass the same row have different lanes. */
export interface Rail {
  readonly top: number;
  readonly bottom: number;
  readonly lane: number;
}

/** Assigns a row to each environment and a lane to each edge. The highest rank is at the top, so code moves upwards. */
export function layOut({ nodes, edges }: Pick<LadderAnswer['topology'], 'nodes' | 'edges'>) {
  const rungs: readonly RungAnswer[] = nodes.toSorted((a, b) => b.rank - a.rank);
  const rowOf = (name: string): number => rungs.findIndex((rung) => rung.name === name);
  const spans = edges.map(({ from, to }) => ({ top: rowOf(to), bottom: rowOf(from) }));
  const rails: Rail[] = [];
  for (const span of spans.sort((a, b) => a.bottom - a.top - (b.bottom - b.top))) {
    const crossed = rails.filter(({ top, bottom }) => top < span.bottom && span.top < bottom);
    rails.push({ ...span, lane: Math.max(0, ...crossed.map(({ lane }) => lane)) + 1 });
  }
  return { rungs, rails };
}
