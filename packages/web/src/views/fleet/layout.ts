// Runs in a worker, because dagre lays out a graph synchronously, which would block the page.
import { graphlib, layout } from '@dagrejs/dagre';
import type { Relation } from './order.ts';

const NODE = { width: 180, height: 50 };
const LABEL_CHARACTER_PX = 7;

export interface Point {
  readonly x: number;
  readonly y: number;
}

export type Layout = ReturnType<typeof laidOut>;

addEventListener('message', ({ data }: MessageEvent<string>) => postMessage(laidOut(JSON.parse(data) as Relation[])));

const labelOf = ({ kind, ready }: Relation): string =>
  [kind !== 'required' && kind.replace('bootstrap', 'needed to start'), !ready && 'not ready']
    .filter(Boolean)
    .join(', ');

function laidOut(relations: readonly Relation[]) {
  const graph = new graphlib.Graph({ multigraph: true });
  graph.setGraph({ rankdir: 'LR', nodesep: 12, ranksep: 80, marginx: 2, marginy: 2 });
  for (const [index, relation] of relations.entries()) {
    const room = { width: 1 + labelOf(relation).length * LABEL_CHARACTER_PX, height: 14, labelpos: 'c' };
    graph.setNode(relation.dependent, { ...NODE }).setNode(relation.provider, { ...NODE });
    graph.setEdge(relation.dependent, relation.provider, room, String(index));
  }
  layout(graph);
  const sideOf = (name: string, side: -1 | 1): Point => {
    const { x, y } = graph.node(name) as Point;
    return { x: x + (side * NODE.width) / 2, y };
  };
  const edges = relations.map((relation, index) => {
    const { dependent, provider, ready } = relation;
    const { x, y, points } = graph.edge(dependent, provider, String(index)) as Point & { points: Point[] };
    const label = labelOf(relation);
    const sentence = `${dependent} needs ${provider}${label && ` (${label})`}.`;
    return {
      ready,
      label,
      sentence,
      x,
      y,
      points: [sideOf(dependent, 1), ...points.slice(1, -1), sideOf(provider, -1)],
    };
  });
  const nodes = graph
    .nodes()
    .map((name) => ({ name, box: { ...NODE, left: sideOf(name, -1).x, top: sideOf(name, -1).y - NODE.height / 2 } }))
    .sort((one, other) => one.box.left - other.box.left);
  const { width, height } = graph.graph() as { width: number; height: number };
  return { nodes, edges, width, height };
}
