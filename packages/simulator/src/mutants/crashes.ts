import { type Decision, type DeployEvidence, decide, type Phase, type TransactionRecord } from '@idunn/authority';
import { type Scenario, twoDeploys } from '../scenario.ts';
import type { Mutant } from './mutant.ts';

/** I6: performs the next effect first, and records the intent afterwards. */
const beforeItIsDurable =
  (phase: Phase): typeof decide =>
  (tx, e) => {
    // Use fixed ids, so that the next round records the intent with the same ids that the effect used.
    const [activation, request] = [`act-of-${tx.id}`, `req-of-${tx.id}`];
    const withFixedIds = tx.state.phase === phase ? e : { ...e, fresh: { ...e.fresh, activation, request } };
    const decision = decide(tx, withFixedIds);
    if (decision.kind !== 'persist' || decision.state.phase !== phase) return decision;
    const next = decide({ ...tx, state: decision.state }, withFixedIds);
    return next.kind === 'act' ? next : decision;
  };

/** Whether there is a running launch that this engine never started. */
function hasInheritedLaunch({ state }: TransactionRecord, e: DeployEvidence): boolean {
  if (!('launch' in state) || state.phase === 'aborting' || state.launch.step !== 'current') return false;
  return e.answers[`start ${state.launch.id}`] === undefined;
}

/** I6: mistakes its own crash for a reboot, and assumes that its launches are gone. */
const asAfterReboot = (tx: TransactionRecord, e: DeployEvidence): Decision =>
  decide(tx, hasInheritedLaunch(tx, e) ? { ...e, now: { ...e.now, bootId: 'another boot' } } : e);

/** I6: aborts what an earlier engine had begun (F17). */
function abortingInherited(tx: TransactionRecord, e: DeployEvidence): Decision {
  const startedAt = { ...tx.clock.startedAt, monotonicMs: Number.MIN_SAFE_INTEGER };
  return decide(hasInheritedLaunch(tx, e) ? { ...tx, clock: { ...tx.clock, startedAt } } : tx, e);
}

/** I6: reports completion without having seen the old process exit (F15). */
function withoutExits(tx: TransactionRecord, e: DeployEvidence): Decision {
  const { state } = tx;
  return decide(state.phase === 'draining' ? { ...tx, state: { ...state, leaving: [] } } : tx, e);
}

const killedIn = (phase: Phase): Scenario => ({
  ...twoDeploys('good'),
  strikes: [{ kind: 'deploy', phase, fault: 'daemon-killed' }],
});

/** Variants that mishandle a crash of Idunn, or report completion too early. */
export const CRASHES_MUTANTS: readonly Mutant[] = [
  {
    name: 'mints before it is written down',
    breaks: 'I6',
    scenario: twoDeploys('good'),
    decide: beforeItIsDurable('activation-issued'),
  },
  {
    name: 'fences before it is written down',
    breaks: 'I6',
    scenario: twoDeploys('good'),
    decide: beforeItIsDurable('incumbent-fenced'),
  },
  { name: 'launches anew after its death', breaks: 'I6', scenario: killedIn('warming'), decide: asAfterReboot },
  { name: 'ends what another began', breaks: 'I6', scenario: killedIn('warming'), decide: abortingInherited },
  { name: 'tells complete too early', breaks: 'I6', scenario: twoDeploys('good'), decide: withoutExits },
];
