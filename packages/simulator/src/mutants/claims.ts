import { type DeployEvidence, decide, decideContinuity } from '@idunn/authority';
import { moving } from '../move-scenarios.ts';
import { GATED } from '../scenario.ts';
import type { TargetShape } from '../world/sources.ts';
import type { Mutant } from './mutant.ts';

const ROWS: TargetShape = { stores: 1, routed: true };
const HERE = { kind: 'here', stamp: 1 } as const;
const atHome = (e: DeployEvidence): DeployEvidence => (e.home?.kind === 'unclaimed' ? e : { ...e, home: HERE });
const leaves = [{ atMs: 600, what: 'leaves' }] as const;

export const CLAIMS_MUTANTS: readonly Mutant[] = [
  {
    name: 'brings a service back after a boot without its claim',
    breaks: 'R1',
    scenario: { ...moving(ROWS, [], { afterBoot: 'elsewhere' }), reboots: [{ atMs: 600 }] },
    decide: (tx, e) => decide(tx, atHome(e)),
    decideContinuity: (e) => decideContinuity({ ...e, home: HERE }),
  },
  {
    name: 'grants under the epochs of an earlier stamp',
    breaks: 'R1',
    scenario: { ...moving(ROWS, []), reboots: [{ atMs: 600 }] },
    decide: (tx, e) => decide(tx, e.home?.kind === 'here' ? atHome(e) : e),
  },
  {
    name: 'hands over to a release that the region does not have',
    breaks: 'R1',
    scenario: moving(ROWS, []),
    decide: (tx, e) =>
      decide(
        { ...tx, request: tx.state.phase === 'warming' ? { kind: 'restart' } : tx.request },
        { ...e, home: HERE, hold: { kind: 'absent' } },
      ),
  },
  {
    name: 'says that a service has left before it is fenced',
    breaks: 'R1',
    scenario: moving(GATED, leaves),
    decide(tx, e) {
      const { state } = tx;
      if (state.phase !== 'stopping') return decide(tx, e);
      const untilMs = tx.since.monotonicMs + 200;
      const exiting = { kind: 'wait', what: 'its exit', remedy: 'none', untilMs, wakeAtMs: untilMs } as const;
      if (state.fenced === true) return e.now.monotonicMs < untilMs ? exiting : decide(tx, e);
      return { kind: 'persist', state: { ...state, fenced: true }, entered: [] };
    },
  },
];
