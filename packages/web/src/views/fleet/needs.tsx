import type { TargetStatus } from '@idunn/client';
import { memo, startTransition, useEffect, useRef, useState } from 'react';
import { Link } from 'wouter';
import { Health } from '../../components/index.ts';
import { useLive } from '../../live/index.ts';
import { seesAll, useSession } from '../../session.ts';
import type { Layout, Point } from './layout.ts';
import { type Ahead, relationsOf } from './order.ts';

/** The most dependencies that the graph shows. A larger graph is unreadable, and too slow to draw. */
const RELATION_LIMIT = 60;

type NeedsProps = Readonly<Record<'targets' | 'shown', readonly TargetStatus[]>> & { readonly ahead: Ahead };

/** The dependency graph of the filtered services and their neighbours. */
export const Needs = memo(function Needs(props: NeedsProps) {
  const { shown, all } = relationsOf(props.targets, props.ahead, props.shown, RELATION_LIMIT);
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

/** Computes the graph's layout in a worker. It returns the previous layout meanwhile, or `null` before the first. */
function useLayout(relations: string): Layout | 'failed' | null {
  const [layout, setLayout] = useState<Layout | 'failed' | null>(null);
  const worker = useRef<Worker>(null);
  useEffect(() => {
    const made = new Worker(new URL('./layout.ts', import.meta.url), { type: 'module' });
    made.addEventListener('message', ({ data }: MessageEvent<Layout>) => startTransition(() => setLayout(data)));
    made.addEventListener('error', () => setLayout('failed'));
    worker.current = made;
    return () => made.terminate();
  }, []);
  useEffect(() => worker.current?.postMessage(relations), [relations]);
  return layout;
}

/** Draws the graph. `relations` is JSON text, so that `memo` skips a new layout when the relations are unchanged. */
const Graph = memo(function Graph({ relations }: { readonly relations: string }) {
  const layout = useLayout(relations);
  if (layout === null) return null;
  if (layout === 'failed') return <p className="notice warn">The graph could not be drawn. Load the page again.</p>;
  const { nodes, edges, width, height } = layout;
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

/** The curve is horizontal at each point, so that it meets the arrowhead from the left. */
const curveThrough = (points: readonly Point[]): string =>
  points
    .map(({ x, y }, index) => {
      const from = points[index - 1];
      return from ? `C${(from.x + x) / 2} ${from.y} ${(from.x + x) / 2} ${y} ${x} ${y}` : `M${x} ${y}`;
    })
    .join('');

function Service({ name, box }: Layout['nodes'][number]) {
  const health = useLive((live) => live.target(name)?.health);
  const absence = seesAll(useSession()) ? 'not on this server' : 'no access';
  return (
    <div className="need" title={name} style={box}>
      {health ? <Link href={`/services/${name}`}>{name}</Link> : <span>{name}</span>}
      {health ? <Health health={health} /> : <span className="muted">{absence}</span>}
    </div>
  );
}
