import { type Decision, type DeployEvidence, decide, type TransactionRecord } from '@idunn/authority';
import { NO_FAULTS, type Scenario } from '../scenario.ts';
import type { Mutant } from './mutant.ts';

/** I4: continues as soon as the observer is back, without waiting for its pending verdicts. */
const withoutVerdict = (tx: TransactionRecord, e: DeployEvidence): Decision => decide(tx, { ...e, standing: [] });

/** The program dies while the observer is down and restarts with a different identity. A deployment waits meanwhile. */
export const DISAGREES_MEANWHILE: Scenario = {
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { stores: 1, routed: true } },
  deploys: [
    { target: 'app', atMs: 10, behaviour: 'lies-when-relaunched', revision: 1 },
    { target: 'app', atMs: 1_500, behaviour: 'good', revision: 2 },
  ],
  kills: [{ target: 'app', atMs: 1_200 }],
  observerDown: [{ fromMs: 1_000, untilMs: 4_000 }],
};

/** Variants that change the graph before a disagreement is reported. */
export const DISCLOSURE_MUTANTS: readonly Mutant[] = [
  { name: 'waits for no verdict', breaks: 'I4', scenario: DISAGREES_MEANWHILE, decide: withoutVerdict },
];
