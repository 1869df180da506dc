// Finds the containers and processes that keep crashing after a deployment, or stay down. Pure.
import type { ProcessFacts } from './process-facts.ts';

export const CRASHING = {
  /** Many workers crash until their database is up, so trouble counts only if it lasts this long. */
  lastingMs: 30_000,
  exits: 3,
  /** Two failures are enough if both came after the same time, give or take this share. A kill by hand does not. */
  alike: 0.25,
} as const;

export interface Crash extends Pick<ProcessFacts, 'name' | 'noun' | 'hasFailed' | 'how'> {
  /** 1 if it has exited once, and stays down. */
  readonly exits: number;
  /** How long a run lasts on average. */
  readonly runMs: number;
  /** When it had last started or exited, at the first check. */
  readonly firstSinceMs: number;
}

interface Tally {
  last: ProcessFacts;
  /** Whether `last` is from the check before, so that the difference in exits counts. */
  isFollowed: boolean;
  readonly firstSinceMs: number;
  exits: number;
  firstExitMs: number;
  lastExitMs: number;
  downSinceMs: number | null;
  hasFailed: boolean;
  how: string | null;
}

/** Counts exits from its first check on. A new daemon begins again, which a crash loop only delays. */
export class CrashCount {
  readonly #sinceMs: number;
  readonly #tallies = new Map<string, Tally>();

  /** `sinceMs` is when the version went live. */
  constructor(sinceMs: number) {
    this.#sinceMs = sinceMs;
  }

  /** `null` means that exits say nothing now, as during a restart by hand or while the machine is silent. */
  see(readings: readonly ProcessFacts[] | null, nowMs: number): void {
    for (const [id, tally] of this.#tallies) {
      if (readings?.some((one) => one.id === id) === true) continue;
      tally.downSinceMs = null;
      tally.isFollowed &&= readings !== null;
    }
    for (const reading of readings ?? []) {
      const tally = this.#tallies.get(reading.id) ?? firstTally(reading);
      this.#tallies.set(reading.id, tally);
      const added = tally.isFollowed ? Math.max(0, reading.exits - tally.last.exits) : 0;
      if (added > 0 && tally.exits === 0) tally.firstExitMs = nowMs;
      if (added > 0) tally.lastExitMs = nowMs;
      tally.exits += added;
      // One that is down without an exit was stopped by hand.
      const isDown = !reading.isRunning && reading.exits > 0 && reading.isRestarting !== true;
      tally.downSinceMs = !isDown ? null : added > 0 ? nowMs : (tally.downSinceMs ?? nowMs);
      tally.hasFailed ||= reading.hasFailed;
      [tally.last, tally.isFollowed, tally.how] = [reading, true, reading.how ?? tally.how];
    }
  }

  crashes(nowMs: number): readonly Crash[] {
    return [...this.#tallies.values()].flatMap((tally) => {
      const { last, exits, firstExitMs, lastExitMs, downSinceMs, hasFailed, how, firstSinceMs } = tally;
      const about = { name: last.name, noun: last.noun, hasFailed, how, firstSinceMs };
      const spanMs = lastExitMs - firstExitMs;
      const isRegular = hasFailed && Math.abs(firstExitMs - this.#sinceMs - spanMs) <= CRASHING.alike * spanMs;
      if (spanMs >= CRASHING.lastingMs && (exits >= CRASHING.exits || isRegular))
        return [{ ...about, exits, runMs: spanMs / (exits - 1) }];
      // After several exits, it may only be waiting for its next restart.
      const staysDown = downSinceMs !== null && exits <= 1 && nowMs - downSinceMs >= CRASHING.lastingMs;
      return staysDown ? [{ ...about, exits: 1, runMs: downSinceMs - this.#sinceMs }] : [];
    });
  }

  /** Whether every container of this name runs, and has not exited after `sinceMs`. */
  isCalm(name: string, sinceMs: number): boolean {
    const own = [...this.#tallies.values()].filter(({ last, isFollowed }) => isFollowed && last.name === name);
    return own.some(({ last }) => last.isRunning) && own.every(({ lastExitMs }) => lastExitMs <= sinceMs);
  }

  /** The names of those that have failed, and are down now. */
  failed(): readonly string[] {
    const down = [...this.#tallies.values()].filter(({ downSinceMs, hasFailed }) => downSinceMs !== null && hasFailed);
    return down.map(({ last }) => last.name);
  }
}

const firstTally = (last: ProcessFacts): Tally => ({
  last,
  isFollowed: false,
  firstSinceMs: last.sinceMs,
  exits: 0,
  firstExitMs: 0,
  lastExitMs: 0,
  downSinceMs: null,
  hasFailed: false,
  how: null,
});

export function describeCrash({ name, noun, exits, how }: Crash): string {
  if (exits === 1) return `its ${noun} ${name} ${how ?? 'has exited'}, and stays down`;
  return `its ${noun} ${name} keeps crashing: it has exited ${exits} times${how === null ? '' : `, and last ${how}`}`;
}
