import { useSearchParams } from 'wouter';

const HOUR_MS = 3_600_000;
const RANGES = [
  { name: 'hour', title: '1 hour', rangeMs: HOUR_MS, stepMs: HOUR_MS / 60 },
  { name: 'day', title: '24 hours', rangeMs: 24 * HOUR_MS, stepMs: HOUR_MS / 3 },
  { name: 'week', title: '7 days', rangeMs: 7 * 24 * HOUR_MS, stepMs: 2 * HOUR_MS },
  { name: 'month', title: '30 days', rangeMs: 30 * 24 * HOUR_MS, stepMs: 12 * HOUR_MS },
] as const;

/** The charts' time range, which is stored in the URL's `range` parameter. */
export function useRange(): (typeof RANGES)[number] {
  const [query] = useSearchParams();
  return RANGES.find(({ name }) => name === query.get('range')) ?? RANGES[0];
}

export function RangeChoice() {
  const [query, setQuery] = useSearchParams();
  const current = useRange();
  return (
    <div className="segments" role="group" aria-label="Time range">
      {RANGES.map(({ name, title }) => (
        <button
          key={name}
          type="button"
          aria-pressed={name === current.name}
          onClick={() => setQuery({ ...Object.fromEntries(query), range: name }, { replace: true })}
        >
          {title}
        </button>
      ))}
    </div>
  );
}
