import type { Figure } from '../lib/benchmark.ts';
import type { Visit } from './visitor.ts';

/** What one contestant did with one app. */
export interface Played {
  readonly of: string;
  readonly line: readonly Visit[];
  readonly dependency: readonly Visit[];
  readonly startsMs: readonly number[];
}

/** The aim is this many times the time by hand, plus one start for the rehearsal. */
const TIMES_BY_HAND = 1.25;

const median = (samples: readonly number[]): number =>
  samples.toSorted((a, b) => a - b)[Math.ceil(samples.length / 2) - 1] ?? Number.NaN;

/** The first contestant works by hand, and sets the aim for the others. */
export function figuresOf(app: string, played: readonly Played[]): readonly Figure[] {
  const [hand, ...others] = played;
  if (hand === undefined) return [];
  const changes = (['line', 'dependency'] as const).flatMap((change) => {
    const aimMs = TIMES_BY_HAND * median(hand[change].map(({ liveMs }) => liveMs)) + median(hand.startsMs);
    const rows = (what: string, unit: string, whose: readonly Played[], pick: (visit: Visit) => number): Figure[] =>
      whose.map((one) => ({ name: `${app}, a ${change}: ${what}`, of: one.of, unit, samples: one[change].map(pick) }));
    return [
      ...rows('commit to live', 'ms', played, ({ liveMs }) => liveMs),
      ...rows('time ÷ aim', 'ratio', others, ({ liveMs }) => liveMs / aimMs),
      ...rows('longest wait', 'ms', played, ({ longestWaitMs }) => longestWaitMs),
      ...rows('failed', 'requests', played, ({ failed }) => failed),
    ];
  });
  return [{ name: `${app}: its own start`, of: hand.of, unit: 'ms', samples: hand.startsMs }, ...changes];
}
