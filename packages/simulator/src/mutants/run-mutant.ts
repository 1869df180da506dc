import type { Checked } from '../checkers/types.ts';
import { run } from '../run.ts';
import type { Scenario } from '../scenario.ts';
import type { Mutant } from './mutant.ts';

/** The result of one broken variant. */
export interface MutantResult {
  readonly name: string;
  readonly invariant: Checked;
  /** The checkers that detected it, each once. */
  readonly caughtBy: readonly Checked[];
  readonly scenario: string;
  /**
   * True if the variant's own checker missed it, an exception was thrown, or the correct decisions fail the run too.
   */
  readonly survived: boolean;
}

/** Runs a variant, and then the correct decisions on the same scenario. */
export async function runMutant(mutant: Mutant): Promise<MutantResult> {
  const { name, breaks, scenario, flaw } = mutant;
  const caughtBy = [
    ...new Set((await run({ ...scenario, ...(flaw && { flaw }) }, mutant)).violations.map(({ of }) => of)),
  ];
  const correctRun = await run(scenario);
  const isCaught = caughtBy.includes(breaks) && !caughtBy.includes('fault');
  const survived = !isCaught || correctRun.violations.length > 0;
  return { name, invariant: breaks, caughtBy, scenario: describeScenario(scenario), survived };
}

/** Describes a scenario's builds, how their target is started, and its faults. */
function describeScenario(scenario: Scenario): string {
  const builds = scenario.deploys.map(({ behaviour }) => behaviour).join(', then ');
  const kinds = Object.values(scenario.shapes).map(({ attended, alone, mixed, postgres }) =>
    postgres !== undefined
      ? 'PostgreSQL'
      : alone === true
        ? 'stop-then-start'
        : attended === true
          ? 'gated'
          : mixed === true
            ? 'with a directory'
            : 'embedded',
  );
  const spans = Object.entries(scenario).filter(([, value]) => Array.isArray(value) && value.length > 0);
  const faults = spans.map(([field]) => field).filter((field) => field !== 'deploys' && field !== 'strikes');
  const strikes = (scenario.strikes ?? []).map(({ fault, phase }) => `${fault} in ${phase}`);
  const crash = scenario.crashAt === null ? [] : [`death at point ${scenario.crashAt}`];
  return [`${builds} (${kinds.join(', ')})`, ...faults, ...strikes, ...crash].join('; ');
}
