import 'uplot/dist/uPlot.min.css';
import uPlot from 'uplot';
import { axisTop, type ChartData, type Metric } from './metrics.ts';

const HEIGHT_PX = 124;
const DAY_MS = 86_400_000;
const AXIS = { stroke: '#7d8781', font: '11px Inter, system-ui, sans-serif', ticks: { show: false } };

export interface ChartProps {
  readonly metric: Metric;
  readonly usage: ChartData;
  readonly deployments: readonly { readonly atMs: number; readonly label: string }[];
}

/** Draws the chart into `element`, and reports the point under the pointer. Returns a function that removes it. */
export function plot(element: HTMLElement, chart: ChartProps, onPoint: (index: number | null) => void): () => void {
  const { metric, usage, deployments } = chart;
  const times = usage.points.map(({ at }) => Date.parse(at) + usage.stepMs / 2);
  const values = usage.points.map((point) => point[metric.field] ?? null);
  const [fromMs, rangeMs] = [(times[0] ?? 0) - usage.stepMs / 2, times.length * usage.stepMs];
  const top = axisTop(metric, Math.max(...values.map((value) => value ?? 0)));
  const tick = (atMs: number): string =>
    new Date(atMs).toLocaleString(
      undefined,
      rangeMs > DAY_MS ? { month: 'short', day: 'numeric' } : { timeStyle: 'short', hourCycle: 'h23' },
    );
  const options: uPlot.Options = {
    width: element.clientWidth,
    height: HEIGHT_PX,
    ms: 1,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'usage' } },
    scales: { x: { range: [fromMs, fromMs + rangeMs] }, y: { range: [0, top] } },
    axes: [
      { ...AXIS, size: 22, space: 60, grid: { show: false }, values: (_, splits) => splits.map(tick) },
      {
        ...AXIS,
        size: metric.top === undefined ? 56 : 68,
        grid: { stroke: '#7d87812b', width: 1 },
        splits: [0, top / 2, top],
        values: ['0', metric.format(top / 2), metric.format(top)],
      },
    ],
    series: [{}, seriesOf(metric, values)],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
  };
  const drawn = new uPlot(options, [times, values], element);
  for (const { atMs, label } of deployments.filter((one) => one.atMs >= fromMs)) {
    const mark = Object.assign(document.createElement('span'), { className: 'deployment-mark', title: label });
    mark.style.left = `${Math.min(100, (100 * (atMs - fromMs)) / rangeMs)}%`;
    drawn.over.append(mark);
  }
  const resizing = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height: HEIGHT_PX }));
  resizing.observe(element);
  return () => {
    resizing.disconnect();
    drawn.destroy();
  };
}

function seriesOf({ kind, field, colour }: Metric, values: readonly (number | null)[]): uPlot.Series {
  const bars = uPlot.paths.bars?.({ size: [0.75] });
  if (kind === 'count' && bars) return { paths: bars, fill: colour, width: 0, points: { show: false } };
  // A line cannot show a single reading between two gaps, so such readings are drawn as dots.
  const lone = [...values.keys()].filter(
    (at) => values[at] !== null && (values[at - 1] ?? values[at + 1] ?? null) === null,
  );
  return {
    stroke: colour,
    fill: `${colour}22`,
    width: 1.5,
    // Bridge gaps only for the data size, which is measured twice an hour. In other charts a gap means that nothing ran
    // or that no request came.
    spanGaps: field === 'dataBytes',
    points: { show: false, filter: lone, size: 4, fill: colour },
  };
}
