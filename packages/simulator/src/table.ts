import type { Violation } from './checkers/types.ts';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import { Simulation } from './simulation.ts';
import {
  FAULTS,
  type FaultName,
  impossible,
  KINDS,
  STRUCK_PHASES,
  type Strike,
  type StrikeKindName,
} from './strikes.ts';

/** One cell of phase × fault × transaction kind. It was either run, or gives the reason why it is impossible. */
export type Cell = Strike &
  (
    | { readonly reached: true; readonly outcome: string; readonly violations: readonly Violation[] }
    | { readonly reached: false }
  ) & {
    /** Why the cell is impossible, or `null`. */
    readonly because: string | null;
  };

export const STRIKES: readonly Strike[] = KINDS.flatMap((kind) =>
  STRUCK_PHASES.flatMap((phase) => FAULTS.map((fault) => ({ kind, phase, fault }))),
);

/**
 * The smallest run in which a transaction of this kind enters the phase, where the fault strikes. A restart aborts if
 * its launch dies or it is cancelled before its fence. It rolls back if its launch never becomes ready.
 */
function scenarioFor(strike: Strike, seed = 1): Scenario {
  const { kind, phase } = strike;
  const rollsBack = phase === 'returning';
  const secondBehaviour = phase === 'aborting' ? 'never-warms' : rollsBack ? 'never-active' : 'good';
  const behaviour = kind === 'restart' && rollsBack ? 'lies-when-relaunched' : 'good';
  const first = { target: 'app', atMs: 10, behaviour, revision: 1 } as const;
  const abortCause: Strike =
    kind === 'restart'
      ? { kind, phase: 'candidate-started', fault: 'cancelled' }
      : { kind, phase: 'activation-observed', fault: 'candidate-killed' };
  const strikes = phase === 'aborting' && kind !== 'deploy' ? [abortCause, strike] : [strike];
  const faultless = { ...NO_FAULTS, seed, shapes: { app: { stores: 1, routed: true } }, strikes };
  switch (kind) {
    case 'deploy':
      return { ...faultless, deploys: [first, { target: 'app', atMs: 900, behaviour: secondBehaviour, revision: 2 }] };
    case 'continuity':
      return { ...faultless, deploys: [first], kills: [{ target: 'app', atMs: 900 }] };
    case 'restart':
      return { ...faultless, deploys: [first], orders: [{ target: 'app', atMs: 900, kind: 'restart' }] };
  }
}

/** Runs one cell. An impossible cell is run too, to show that the run does not reach it. */
export async function cellOf(strike: Strike): Promise<Cell> {
  const because = impossible(strike);
  const simulation = new Simulation(scenarioFor(strike));
  const { violations, results } = await simulation.run();
  if (!simulation.struck.has(strike)) return { ...strike, reached: false, because };
  return { ...strike, reached: true, because, outcome: results.at(-1)?.outcome ?? 'open', violations };
}

/** The table as text: `+` ran clean, `!` broke a guarantee, `-` is impossible, and a blank was not reached. */
export function printed(cells: readonly Cell[]): string {
  const symbolAt = (kind: StrikeKindName, phase: Strike['phase'], fault: FaultName): string => {
    const cell = cells.find((entry) => entry.kind === kind && entry.phase === phase && entry.fault === fault);
    if (cell === undefined) return ' ';
    if (!cell.reached) return cell.because === null ? ' ' : '-';
    return cell.violations.length === 0 ? '+' : '!';
  };
  const legend = FAULTS.map((fault, index) => `${String.fromCharCode(97 + index)} ${fault}`).join(', ');
  const head = FAULTS.map((_, index) => String.fromCharCode(97 + index)).join(' ');
  const rows = KINDS.flatMap((kind) => [
    `${kind.padEnd(22)} ${head}`,
    ...STRUCK_PHASES.map(
      (phase) => `  ${phase.padEnd(20)} ${FAULTS.map((fault) => symbolAt(kind, phase, fault)).join(' ')}`,
    ),
  ]);
  const reasons = [...new Set(cells.flatMap((cell) => (cell.reached || cell.because === null ? [] : [cell.because])))];
  return [legend, ...rows, ...reasons.map((reason) => `-: ${reason}`)].join('\n');
}
