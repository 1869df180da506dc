import type { ServiceSummary } from '@idunn/client';
import { bytes } from '@idunn/client/words';
import { memo } from 'react';
import { count } from '../charts/metrics.ts';

const HEIGHT = 32;
/** The least height of a bar, so that even one error among many requests is visible. */
const LEAST_BAR = 2;

type Series = readonly (number | null)[];

const sumOf = (series: Series): number => series.reduce<number>((sum, value) => sum + (value ?? 0), 0);
const isMeasured = (value: number | null): value is number => value !== null;

/** A path with one vertical stroke for each step that has a height. */
const barsOf = (heights: Series): string =>
  heights.map((height, at) => (height ? `M${at + 0.5} ${HEIGHT}v${-Math.max(height, LEAST_BAR)}` : '')).join('');

/** The last hour's requests and errors, or the memory of a service without a route. */
export const Sparkline = memo(function Sparkline({ summary }: { readonly summary: ServiceSummary | undefined }) {
  const { requests = [], errors = [], memoryBytes = [] } = summary ?? {};
  const isTraffic = requests.some(isMeasured);
  const values = isTraffic ? requests : memoryBytes;
  if (!values.some(isMeasured)) return <div className="sparkline" />;
  const top = Math.max(1, ...[...values, ...errors].filter(isMeasured));
  const scaled = (series: Series): Series => series.map((value) => value && Math.ceil((HEIGHT * value) / top));
  const [total, failed] = [sumOf(requests), sumOf(errors)];
  return (
    <figure className="sparkline">
      <svg viewBox={`0 0 ${values.length} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
        {/* A step without requests has a grey stub, and one that was not measured has nothing. */}
        <path className="spark-idle" d={barsOf(values.map((value) => (value === 0 ? LEAST_BAR : null)))} />
        <path className={isTraffic ? 'spark-requests' : 'spark-memory'} d={barsOf(scaled(values))} />
        <path className="spark-errors" d={barsOf(scaled(errors))} />
      </svg>
      <figcaption className="row spread muted">
        <span>
          <strong>{isTraffic ? count(total) : bytes(top)}</strong>{' '}
          {isTraffic ? `request${total === 1 ? '' : 's'}` : 'peak memory'}
          {failed > 0 && <span className="is-unhealthy">, {count(failed)} failed</span>}
        </span>
        <span>last hour</span>
      </figcaption>
    </figure>
  );
});
