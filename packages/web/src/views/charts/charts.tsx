import './charts.css';
import type { Usage } from '@idunn/client';
import { useEffect, useMemo, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';
import { useAnswer } from '../../api.ts';
import { now, useNow } from '../../clock.ts';
import { dateTimeText, durationText, Refusal } from '../../components/index.ts';
import type { TabProps } from '../service/bits.tsx';
import { useDeployments } from '../timeline/deployments.ts';
import { headlineOf, METRICS } from './metrics.ts';
import { type ChartProps, plot } from './plot.ts';

const HOUR_MS = 3_600_000;
/** As often as the daemon counts requests. */
const READ_EVERY_MS = 10_000;
const RANGES = [
  { name: 'hour', title: '1 hour', rangeMs: HOUR_MS, stepMs: HOUR_MS / 60 },
  { name: 'day', title: '24 hours', rangeMs: 24 * HOUR_MS, stepMs: HOUR_MS / 3 },
  { name: 'week', title: '7 days', rangeMs: 7 * 24 * HOUR_MS, stepMs: 2 * HOUR_MS },
  { name: 'month', title: '30 days', rangeMs: 30 * 24 * HOUR_MS, stepMs: 12 * HOUR_MS },
] as const;

export function Charts({ status: { target }, version }: TabProps) {
  const [query, setQuery] = useSearchParams();
  const { name, rangeMs, stepMs } = RANGES.find((range) => range.name === query.get('range')) ?? RANGES[0];
  const turn = Math.floor(useNow() / READ_EVERY_MS);
  const usage = useAnswer<Usage>(`/v1/targets/${target}/usage?rangeMs=${rangeMs}&stepMs=${stepMs}`, turn);
  const sinceMs = useMemo(() => now() - rangeMs, [rangeMs]);
  const deployments = useDeployments(target, sinceMs, version);
  return (
    <section className="stack" aria-label="Charts">
      <div className="row spread">
        <div className="segments" role="group" aria-label="Time range">
          {RANGES.map((range) => (
            <button
              key={range.name}
              type="button"
              aria-pressed={range.name === name}
              onClick={() => setQuery({ range: range.name }, { replace: true })}
            >
              {range.title}
            </button>
          ))}
        </div>
        <small className="muted legend">deployment</small>
      </div>
      {usage?.ok === false && <Refusal refusal={usage.refusal} />}
      <div className="charts">
        {METRICS.map((metric) =>
          usage?.ok ? (
            <Chart key={metric.field} metric={metric} usage={usage.value} deployments={deployments} />
          ) : (
            usage === null && (
              <div key={metric.field} className="card chart">
                <p className="plot muted">Loading…</p>
              </div>
            )
          ),
        )}
      </div>
    </section>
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
  const value = point === undefined ? headline : point[metric.field];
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
