import { calmNeededMs } from '../../model/crash-loop.ts';
import { type IncidentCode, openingsUntilFlapping } from '../../model/incident-code.ts';

/** A cause that returns later than this is a new problem. */
const RETURNS_WITHIN_MS = 120 * 60_000;

interface FlapHistory {
  readonly openings: number;
  readonly longestPauseMs: number;
  /** When the cause of the last closed incident ended, in monotonic milliseconds. */
  readonly endedAtMs: number;
}
const FIRST: FlapHistory = { openings: 1, longestPauseMs: 0, endedAtMs: Number.NEGATIVE_INFINITY };

/** Remembers how each cause has come and gone, by its incident's key. A cause that keeps returning is flapping. */
export class Flapping {
  readonly #histories = new Map<string, FlapHistory>();

  opened(key: string, causeAtMs: number): void {
    const last = this.#of(key);
    const pauseMs = causeAtMs - last.endedAtMs;
    const next = { ...last, openings: last.openings + 1, longestPauseMs: Math.max(last.longestPauseMs, pauseMs) };
    this.#histories.set(key, pauseMs < RETURNS_WITHIN_MS ? next : FIRST);
  }

  /** The cause is back, while its incident is still open. */
  returned(key: string, pauseMs: number): void {
    const history = this.#of(key);
    this.#histories.set(key, { ...history, longestPauseMs: Math.max(history.longestPauseMs, pauseMs) });
  }

  closed(key: string, endedAtMs: number): void {
    this.#histories.set(key, { ...this.#of(key), endedAtMs });
  }

  /** Takes over what an earlier daemon found to be flapping. */
  resume(key: string, code: IncidentCode, longestPauseMs: number): void {
    this.#histories.set(key, { ...FIRST, openings: openingsUntilFlapping(code), longestPauseMs });
  }

  forget(prefix: string): void {
    for (const key of this.#histories.keys()) if (key.startsWith(prefix)) this.#histories.delete(key);
  }

  /** `null` unless the cause is flapping. A flapping incident closes only after `calmMs` without its cause. */
  judge(key: string, code: IncidentCode): { readonly longestPauseMs: number; readonly calmMs: number } | null {
    const { openings, longestPauseMs } = this.#of(key);
    return openings < openingsUntilFlapping(code) ? null : { longestPauseMs, calmMs: calmNeededMs([longestPauseMs]) };
  }

  #of(key: string): FlapHistory {
    return this.#histories.get(key) ?? FIRST;
  }
}
