import { calmNeededMs } from '../../model/crash-loop.ts';
import { type IncidentCode, openingsUntilFlapping } from '../../model/incident-code.ts';

/** A cause that returns later than this is a new problem. */
const RETURNS_WITHIN_MS = 120 * 60_000;

interface Course {
  readonly openings: number;
  readonly longestPauseMs: number;
  /** When the cause of the last closed incident ended, in monotonic milliseconds. */
  readonly endedAtMs: number;
}
const FIRST: Course = { openings: 1, longestPauseMs: 0, endedAtMs: Number.NEGATIVE_INFINITY };

/** Remembers how each cause has come and gone, by its incident's key. A cause that keeps returning is flapping. */
export class Flapping {
  readonly #courses = new Map<string, Course>();

  opened(key: string, causeAtMs: number): void {
    const last = this.#of(key);
    const pauseMs = causeAtMs - last.endedAtMs;
    const next = { ...last, openings: last.openings + 1, longestPauseMs: Math.max(last.longestPauseMs, pauseMs) };
    this.#courses.set(key, pauseMs < RETURNS_WITHIN_MS ? next : FIRST);
  }

  /** The cause is back, while its incident is still open. */
  returned(key: string, pauseMs: number): void {
    const course = this.#of(key);
    this.#courses.set(key, { ...course, longestPauseMs: Math.max(course.longestPauseMs, pauseMs) });
  }

  closed(key: string, endedAtMs: number): void {
    this.#courses.set(key, { ...this.#of(key), endedAtMs });
  }

  /** Takes over what an earlier daemon found to be flapping. */
  resume(key: string, code: IncidentCode, longestPauseMs: number): void {
    this.#courses.set(key, { ...FIRST, openings: openingsUntilFlapping(code), longestPauseMs });
  }

  forget(prefix: string): void {
    for (const key of this.#courses.keys()) if (key.startsWith(prefix)) this.#courses.delete(key);
  }

  /** `null` unless the cause is flapping. A flapping incident closes only after `calmMs` without its cause. */
  judge(key: string, code: IncidentCode): { readonly longestPauseMs: number; readonly calmMs: number } | null {
    const { openings, longestPauseMs } = this.#of(key);
    return openings < openingsUntilFlapping(code) ? null : { longestPauseMs, calmMs: calmNeededMs([longestPauseMs]) };
  }

  #of(key: string): Course {
    return this.#courses.get(key) ?? FIRST;
  }
}
