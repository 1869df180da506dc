import type { MachineHistory, UsageFigures } from '@idunn/client';
import { bytes, duration } from '@idunn/client/words';

type Figures = Partial<UsageFigures & MachineHistory['total']>;

/** The history of a service or of a machine. */
export interface ChartData {
  readonly stepMs: number;
  readonly points: readonly (Figures & { readonly at: string })[];
  readonly total: Figures;
}

export interface Metric {
  readonly title: string;
  readonly field: keyof Figures;
  /** A canvas cannot follow the theme, so each colour must suit both the light and the dark theme. */
  readonly colour: string;
  readonly format: (value: number) => string;
  /** What the figure above the chart is. */
  readonly caption: string;
  /** `count`: a sum for each step. `size`: bytes, of which the newest reading matters most. */
  readonly kind: 'count' | 'size' | 'level';
  /** The capacity, at which the axis ends. */
  readonly top?: number;
}

// A browser reuses its formatter only for calls without options, and a list of services formats many numbers.
export const count = (value: number): string =>
  value < 1e5 ? value.toLocaleString('en') : value.toLocaleString('en', { notation: 'compact' });
export const percent = (value: number): string => `${Number(value.toFixed(1))} %`;

export const METRICS: readonly Metric[] = [
  { title: 'Requests', field: 'requests', colour: '#2a9d6a', format: count, caption: 'in total', kind: 'count' },
  { title: 'Errors', field: 'errors', colour: '#e5534b', format: count, caption: 'with status 5xx', kind: 'count' },
  { title: 'Latency', field: 'p95Ms', colour: '#3b82f6', format: duration, caption: '95th percentile', kind: 'level' },
  { title: 'CPU', field: 'cpuPercent', colour: '#9a6cf0', format: percent, caption: 'of a core, mean', kind: 'level' },
  { title: 'Memory', field: 'memoryBytes', colour: '#1a9fb5', format: bytes, caption: 'last reading', kind: 'size' },
  { title: 'Data size', field: 'dataBytes', colour: '#d9629e', format: bytes, caption: 'last reading', kind: 'size' },
];

/** The figure above a chart; `null` if nothing was measured. */
export function headlineOf({ field, kind }: Metric, { points, total }: ChartData): number | null {
  return kind === 'size'
    ? (points.findLast((point) => point[field] !== null)?.[field] ?? null)
    : (total[field] ?? null);
}

/** The axis's maximum: the capacity if there is one, or else a round number whose half is also round. */
export function axisTop({ kind, top }: Pick<Metric, 'kind' | 'top'>, highest: number): number {
  if (top !== undefined) return Math.max(top, highest);
  const least = Math.max(highest, kind === 'size' ? 2_048 : 2);
  if (kind === 'size') return 2 ** Math.ceil(Math.log2(least));
  const power = 10 ** Math.floor(Math.log10(least));
  return Math.ceil(least / power / 2) * 2 * power;
}

/** The metrics for one website of several. Only requests are measured for each. */
export const WEBSITE_METRICS = METRICS.filter(({ field }) => ['requests', 'errors', 'p95Ms'].includes(field));

/** The metrics for a database server. It answers no HTTP requests, so the request metrics are left out. */
export const SERVER_METRICS = METRICS.filter((metric) => !WEBSITE_METRICS.includes(metric));
