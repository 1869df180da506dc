import { graphlib, layout } from '@dagrejs/dagre';
import type { TargetStatus } from '@idunn/client';
import { memo, useMemo } from 'react';
import { Link } from 'wouter';
import { useTarget } from '../../live/index.ts';
import { Health } from '../../parts/index.ts';
import { type Relation, relationsOf } from './order.ts';

/** The layout runs in one piece, and must not block the page. */
const RELATION_LIMIT = 20;
const NODE = { width: 180, height: 50 };
const LABEL_CHARACTER_PX = 7;

interface Point {
  readonly x: number;
  readonly y: number;
}

/** Who needs whom, among the services that the filter shows and their neighbours. */
export default memo(function Needs(props: Readonly<Record<'targets' | 'shown', readonly TargetStatus[]>>) {
  const { shown, all } = relationsOf(props.targets, props.shown, RELATION_LIMIT);
  if (all === 0) return null;
  return (
    <section className="card" aria-labelledby="needs">
      <div className="row">
        <h2 id="needs">Who needs whom</h2>
        <span className="muted">
          An arrow points to what a service needs.
          {shown.length < all && ` ${shown.length} of ${all} are shown, trouble first; filter by name to see others.`}
        </span>
      </div>
      <Graph relations={JSON.stringify(shown)} />
    </section>
  );
});

/** `relations` is text, so that equal ones are not laid out again. */
const Graph = memo(function Graph({ relations }: { readonly relations: string }) {
  const { nodes, edges, width, height } = useMemo(() => laidOut(JSON.parse(relations) as Relation[]), [relations]);
  return (
    <div className="scroll">
      <div className="needs" style={{ width, height }}>
        <svg width={width} height={height} role="img" aria-label={edges.map(({ sentence }) => sentence).join(' ')}>
          {edges.map(({ ready, label, points, x, y }, index) => (
            <g key={index} className={ready ? '' : 'lacking'}>
              <path className="edge" d={curveThrough(points)} />
              <path d={`M${points.at(-1)?.x} ${points.at(-1)?.y}l-8 -4.5v9z`} />
              <text x={x} y={y}>
                {label}
              </text>
            </g>
          ))}
        </svg>
        {nodes.map((node) => (
          <Service key={node.name} {...node} />
        ))}
      </div>
    </div>
  );
});

const labelOf = ({ kind, ready }: Relation): string =>
  [kind !== 'required' && kind, !ready && 'not ready'].filter(Boolean).join(', ');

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
    .map((name) => ({ name, ...sideOf(name, -1) }))
    .sort((one, other) => one.x - other.x);
  const { width, height } = graph.graph() as { width: number; height: number };
  return { nodes, edges, width, height };
}

/** Level at each point, so that it meets the arrow's head from the left. */
const curveThrough = (points: readonly Point[]): string =>
  points
    .map(({ x, y }, index) => {
      const from = points[index - 1];
      return from ? `C${(from.x + x) / 2} ${from.y} ${(from.x + x) / 2} ${y} ${x} ${y}` : `M${x} ${y}`;
    })
    .join('');

function Service({ name, x, y }: Point & { readonly name: string }) {
  const target = useTarget(name);
  return (
    <div className="need" title={name} style={{ ...NODE, left: x, top: y - NODE.height / 2 }}>
      {target === null ? <span>{name}</span> : <Link href={`/services/${name}`}>{name}</Link>}
      {target === null ? <span className="muted">not in this fleet</span> : <Health health={target.health} />}
    </div>
  );
}
