import { type Report, run } from './run.ts';
import type { Disruption, Scenario } from './scenario.ts';
import type { Broken } from './simulation.ts';
import type { FaultName } from './strikes.ts';

/**
 * Picks every `stride`th crash point between `first` and `last`, inclusive. It counts back from `last`, so that
 * scenarios with the same beginning try different points.
 */
export function pointsTried(first: number, last: number, stride: number): readonly number[] {
  const count = Math.floor((last - first) / stride) + 1;
  return Array.from({ length: count }, (_, index) => last - (count - 1 - index) * stride);
}

export interface Sweep {
  /** The crash points that the scenario has. */
  readonly points: number;
  /** Outcomes of the last transaction over all runs. */
  readonly outcomes: ReadonlySet<string>;
  readonly failing: readonly { readonly crashAt: number; readonly report: Report }[];
}

/**
 * Runs a scenario once for each crash point, or for every `stride`th. The engine dies there, and a new one continues.
 */
export async function sweep(scenario: Scenario, broken?: Broken, stride = 1): Promise<Sweep> {
  const baseline = await run({ ...scenario, crashAt: null }, broken);
  const outcomes = new Set<string>();
  const failing: { crashAt: number; report: Report }[] = [];
  for (const crashAt of pointsTried(1, baseline.points, stride)) {
    const report = await run({ ...scenario, crashAt }, broken);
    outcomes.add(report.results.at(-1)?.outcome ?? 'open');
    if (report.violations.length > 0 || report.crashes !== 1) failing.push({ crashAt, report });
  }
  return { points: baseline.points, outcomes, failing };
}

/** The result of one disruption: the phase in which it struck, and how the last command ended. */
export interface StrikeResult {
  readonly at: number;
  readonly phase: string;
  readonly outcome: string;
  readonly code: string | null;
  readonly violations: Report['violations'];
}

/** Runs a scenario once for each crash point of its last command, or every so many, with the same disruption there. */
export async function disruptions(scenario: Scenario, what: Disruption, every = 1): Promise<readonly StrikeResult[]> {
  const baseline = await run(scenario);
  const struck: StrikeResult[] = [];
  for (let at = (baseline.begun.at(-1) ?? 0) + 1; at <= baseline.points; at += every) {
    const { struckIn, results, violations } = await run({ ...scenario, disruption: { at, what } });
    const result = results.at(-1);
    struck.push({
      at,
      phase: struckIn ?? 'none',
      outcome: result?.outcome ?? 'open',
      code: result?.refusal?.code ?? null,
      violations,
    });
  }
  return struck;
}

/** The result of a scenario in which one reply, reading or write met a fault after a crash point. */
export interface Met {
  readonly at: number;
  readonly outcome: string;
  readonly violations: Report['violations'];
}

/**
 * Runs a scenario once for each crash point, or for every nth. The fault strikes the first operation after that point
 * to which it can apply.
 */
export async function meeting(scenario: Scenario, fault: FaultName, every = 1): Promise<readonly Met[]> {
  const baseline = await run(scenario);
  const met: Met[] = [];
  for (let at = 1; at <= baseline.points; at += every) {
    const { results, violations } = await run({ ...scenario, meets: { at, fault } });
    met.push({ at, outcome: results.at(-1)?.outcome ?? 'open', violations });
  }
  return met;
}
