import './charts.css';
import type { Answer } from '@idunn/client';
import { useEffect, useRef, useState } from 'react';
import { dateTimeText, durationText, Refusal } from '../../components/index.ts';
import { type ChartData, headlineOf, type Metric } from './metrics.ts';
import { type ChartProps, plot } from './plot.ts';

interface ChartGridProps extends Pick<ChartProps, 'deployments'> {
  readonly metrics: readonly Metric[];
  readonly usage: Answer<ChartData> | null;
}

export function ChartGrid({ metrics, usage, deployments }: ChartGridProps) {
  if (usage?.ok === false) return <Refusal refusal={usage.refusal} />;
  return (
    <div className="charts">
      {metrics.map((metric) =>
        usage === null ? (
          <div key={metric.field} className="card chart">
            <p className="plot muted">Loading…</p>
          </div>
        ) : (
          <Chart key={metric.field} metric={metric} usage={usage.value} deployments={deployments} />
        ),
      )}
    </div>
  );
}

function Chart(chart: ChartProps) {
  const { metric, usage, deployments } = chart;
  const area = useRef<HTMLDivElement>(null);
  const [pointed, setPointed] = useState<number | null>(null);
  useEffect(
    () => (area.current === null ? undefined : plot(area.current, chart, setPointed)),
    [metric, usage, JSON.stringify(deployments)],
  );
  const headline = headlineOf(metric, usage);
  const point = usage.points[pointed ?? -1];
  const value = point === undefined ? headline : (point[metric.field] ?? null);
  const step = metric.kind === 'count' ? `in ${durationText(usage.stepMs)} from ` : '';
  const caption = point ? step + dateTimeText(point.at) : metric.caption;
  return (
    <figure className="card chart" data-metric={metric.field}>
      <figcaption>
        <span className="label">{metric.title}</span>
        <strong className="number">{value === null ? '–' : metric.format(value)}</strong>{' '}
        {headline !== null && <small className="muted">{caption}</small>}
      </figcaption>
      {headline === null ? (
        <p className="plot muted">Nothing was measured in this time.</p>
      ) : (
        <div ref={area} className="plot" role="img" aria-label={`${metric.title} over time`} />
      )}
    </figure>
  );
}
