// Decides from a further website's probes whether it is down, and when its container is restarted. Pure.
import { backOffMs } from '../run/judge.ts';

export const WEBSITE_LIMITS = {
  /** How long a website may fail before its container is restarted. */
  failingMs: 60_000,
  /** The same without a health path. `/` is only Idunn's guess, and the app may be busy with one long request. */
  guessedFailingMs: 5 * 60_000,
  /** How long a container may take to pass its first probe. It may be migrating. This doubles with each such run. */
  firstPassMs: 5 * 60_000,
  longestFirstPassMs: 60 * 60_000,
  /** How long a container that had no address at the start must run before the route gets that address. */
  settledMs: 10_000,
} as const;

/** Whether the route lacks the container's address. Only a network without fixed addresses gives it a new one. */
export function hasMoved(routed: string | undefined, hosts: readonly string[], ageMs: number): boolean {
  if (hosts.length === 0) return false;
  return routed === undefined ? ageMs >= WEBSITE_LIMITS.settledMs : !hosts.includes(routed);
}

export interface WebsiteRules {
  /** How many failed probes in a row are a verdict (F11). */
  readonly failures: number;
  /** Whether the container also serves the first website. It is then restarted only for a website that worked. */
  readonly isShared: boolean;
  readonly hasHealthPath: boolean;
  /** Whether the website passed its probe in the project's start. That counts for the first run that is seen. */
  readonly hasPassedStart: boolean;
}

export class WebsiteHealth {
  readonly #rules: WebsiteRules;
  #run = { startedAtMs: 0, hasPassed: false, failures: 0, failingSinceMs: 0 };
  /** The container's runs since the website last passed a probe. */
  #runs = 0;

  constructor(rules: WebsiteRules) {
    this.#rules = rules;
  }

  /** Takes the result of a probe. `startedAtMs` identifies the container's run. */
  note(
    isGood: boolean,
    startedAtMs: number,
    nowMs: number,
  ): { readonly isDown: boolean; readonly isRestartDue: boolean } {
    if (startedAtMs !== this.#run.startedAtMs) {
      const hasPassed = this.#run.startedAtMs === 0 && this.#rules.hasPassedStart;
      this.#run = { startedAtMs, hasPassed, failures: 0, failingSinceMs: 0 };
      this.#runs++;
    }
    const run = this.#run;
    if (isGood) [run.hasPassed, run.failures, this.#runs] = [true, 0, 0];
    else if (run.failures++ === 0) run.failingSinceMs = nowMs;

    const { firstPassMs, longestFirstPassMs } = WEBSITE_LIMITS;
    const failingMs = this.#rules.hasHealthPath ? WEBSITE_LIMITS.failingMs : WEBSITE_LIMITS.guessedFailingMs;
    const isDown = run.failures >= this.#rules.failures;
    const isOverdue = nowMs - startedAtMs >= backOffMs(this.#runs, firstPassMs, longestFirstPassMs);
    const mayRestart = run.hasPassed || (isOverdue && !this.#rules.isShared);
    return { isDown, isRestartDue: isDown && mayRestart && nowMs - run.failingSinceMs >= failingMs };
  }
}
