import { type DeployEvidence, decide, decideContinuity, type EnginePorts } from '@idunn/authority';
import { pause } from '@idunn/kernel';
import type { RevocationOrder } from '../revocation-orders.ts';
import { type Scenario, twoDeploys } from '../scenario.ts';
import type { Mutant } from './mutant.ts';

export const about = (revision: number, kind: RevocationOrder['kind'], atMs: number): RevocationOrder => ({
  atMs,
  kind,
  target: 'app',
  ref: `good/${revision}`,
});

const blind = <E extends Pick<DeployEvidence, 'barred'>>(e: E): E => ({ ...e, barred: undefined });

/** The observer is down from the candidate's launch until 900 ms, so the revocation arrives before the handover. */
export const REVOKED_ON_THE_WAY: Scenario = {
  ...twoDeploys('good'),
  strikes: [{ kind: 'deploy', phase: 'activation-issued', fault: 'observer-gone', lastsMs: 700 }],
  revocationOrders: [about(2, 'stop', 500)],
};

/**
 * Delays the reply to a revocation's commit. Unless `keeps` is set, commits drop their precondition on the build's
 * record.
 */
export const slowToHear =
  (keeps: boolean) =>
  (ports: EnginePorts): EnginePorts => ({
    ...ports,
    store: {
      ...ports.store,
      async commit(batch) {
        const result = await ports.store.commit(keeps ? batch : { ...batch, requires: [] });
        if (batch.mutations[0]?.key.kind === 'release') await pause(ports.timers, 1_500);
        return result;
      },
    },
  });

const third = { target: 'app', atMs: 1_500, behaviour: 'good', revision: 1, rollback: true } as const;

/** Variants that ignore a build's revocation or retirement. */
export const REVOCATION_MUTANTS: readonly Mutant[] = [
  {
    name: 'checks the build’s status too early',
    breaks: 'I13',
    scenario: REVOKED_ON_THE_WAY,
    decide: (tx, e) => decide(tx, tx.state.phase === 'planned' || tx.state.phase === 'sealed' ? e : blind(e)),
  },
  {
    name: 'reads a build’s status, and does not require it in the commit',
    breaks: 'I13',
    scenario: REVOKED_ON_THE_WAY,
    ports: slowToHear(false),
  },
  {
    name: 'returns to a revoked incumbent',
    breaks: 'I13',
    scenario: { ...twoDeploys('never-active'), revocationOrders: [about(1, 'stop', 700)] },
    decide: (tx, e) => decide(tx, tx.state.phase === 'returning' ? blind(e) : e),
  },
  {
    name: 'restarts a revoked build',
    breaks: 'I13',
    scenario: {
      ...twoDeploys('good'),
      kills: [{ target: 'app', atMs: 900 }],
      revocationOrders: [about(2, 'stop', 908)],
    },
    decide: (tx, e) => decide(tx, tx.request.kind === 'continuity' ? blind(e) : e),
    decideContinuity: (e) => decideContinuity(blind(e)),
  },
  {
    name: 'rolls back to a retired build',
    breaks: 'I13',
    scenario: {
      ...twoDeploys('good'),
      deploys: [...twoDeploys('good').deploys, third],
      revocationOrders: [about(1, 'retire', 900)],
    },
    decide: (tx, e) => decide(tx, tx.request.kind === 'rollback' ? blind(e) : e),
  },
  {
    name: 'forgets a revocation with the records',
    breaks: 'I13',
    scenario: {
      ...twoDeploys('good'),
      restored: { takenAtMs: 800, atMs: 2_000 },
      revocationOrders: [about(2, 'stop', 1_000)],
    },
    ports: (ports) => ({ ...ports, revocations: undefined }),
  },
];
