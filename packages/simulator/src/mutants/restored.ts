import { type Decision, type DeployEvidence, decide, type TransactionRecord } from '@idunn/authority';
import { absent, seen, unknown } from '@idunn/kernel';
import { ALONE, GATED, type Scenario, twoDeploys } from '../scenario.ts';
import type { TargetShape } from '../world/sources.ts';
import type { Mutant } from './mutant.ts';

/** Treats any lease holder as one of its own launches that has exited. */
const asItsOwn = (tx: TransactionRecord, e: DeployEvidence): Decision =>
  decide(tx, { ...e, holder: { issued: true, found: absent }, others: seen([]) });

/** The records are restored from a backup taken before the second deployment, which is now serving. */
export const putBack: Scenario = {
  ...twoDeploys('good', GATED),
  restored: { takenAtMs: 150, atMs: 700 },
};

/** Assumes that no process runs unless its records list it. */
const asFarAsItKnows = (tx: TransactionRecord, e: DeployEvidence): Decision => decide(tx, { ...e, others: seen([]) });

/** Leaves the lease row naming a candidate that is gone. */
const leavingTheRow = (tx: TransactionRecord, e: DeployEvidence): Decision =>
  decide(tx, tx.state.phase === 'aborting' ? { ...e, rows: unknown('nobody asks') } : e);

/** The records are restored from a backup taken before the first handover, which has since moved the row. */
const putBackWarming: Scenario = { ...twoDeploys('good'), restored: { takenAtMs: 60, atMs: 85 } };

/**
 * The records are restored from a backup taken before a handover that has launched its candidate but not moved the row.
 */
export const putBackWithin = (more: Partial<TargetShape> = {}): Scenario => ({
  ...twoDeploys('good', { ...ALONE, ...more }),
  restored: { takenAtMs: 190, atMs: 270 },
});

const [earlier, later] = twoDeploys('good', { stores: 2, routed: true }).deploys;
if (earlier === undefined || later === undefined) throw new Error('there are two deployments');

/**
 * The records are restored from a backup taken before the admission of a program whose lease row is stored elsewhere.
 */
export const putBackElsewhere: Scenario = {
  ...twoDeploys('good', { stores: 2, routed: true }),
  deploys: [earlier, { ...later, atMs: 500, otherKind: true }, { ...earlier, atMs: 1_500 }],
  restored: { takenAtMs: 60, atMs: 1_000 },
};

/** Broken variants for records that were restored from an outdated backup. */
export const RESTORED_MUTANTS: readonly Mutant[] = [
  { name: 'takes the lease of whom it does not know', breaks: 'I1', scenario: putBack, decide: asItsOwn },
  { name: 'grants beside whom it does not know', breaks: 'I1', scenario: putBackElsewhere, decide: asFarAsItKnows },
  { name: 'leaves the lease with who is gone', breaks: 'I10', scenario: putBackWarming, decide: leavingTheRow },
  {
    name: 'starts it beside whom it does not know',
    breaks: 'apart',
    scenario: putBackWithin(),
    decide: asFarAsItKnows,
  },
];
