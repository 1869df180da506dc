import type { Plan, PlannedMigration, TransitionContract } from '@idunn/config';
import { seen } from '@idunn/kernel';
import type { Handover } from '../../records/handover.ts';
import type { DatabaseFindings, Migration, OpenCut } from '../../records/migration.ts';
import { buildOf, HANDOVER, OLD, rows, TARGET, transaction } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

const NEXT = buildOf('new', 'events-v2');
const run = { program: NEXT.plan.launch.program, args: [] };

export const stepOf = (from: number, to: number, more: Partial<PlannedMigration> = {}): PlannedMigration => ({
  from: [`events-v${from}`],
  to: `events-v${to}`,
  run,
  reversible: true,
  timeoutMs: 1_000,
  ...more,
});

/** A build that writes `events-v2`. */
export const planWith = (migrations: readonly PlannedMigration[], more: Partial<TransitionContract> = {}): Plan => ({
  ...NEXT.plan,
  transition: { kind: 'migrate', migrations, permitsIrreversible: false, ...more },
});

export const accepting = (plan: Plan, schema: string): Plan => ({
  ...plan,
  state: plan.state && { ...plan.state, accepts: [...plan.state.accepts, schema] },
});

const schemas = { from: 'events-v1', to: 'events-v2' };
export const CUT: OpenCut = { transaction: 'tx-1', ...schemas, backup: '/b/1', plan: OLD.subject.plan, whole: false };
export const MIGRATION: Migration = {
  kind: 'migrate',
  ...schemas,
  migrations: [0],
  reversible: true,
  step: 'backed-up',
  expectedGapMs: 40,
  tookMs: null,
  backup: CUT.backup,
  digest: 'digest',
  epoch: 5,
};

/** A deployment that has fenced under epoch 5. */
export function migrating(migration: Partial<Migration> = {}, more: Partial<Handover> = {}) {
  const passage: Handover = {
    ...HANDOVER.passage,
    successor: { subject: NEXT.subject, launch: { step: 'issued', id: 'act-new' } },
    move: { from: { epoch: 4, activation: 'act-old' }, to: { epoch: 5, activation: null } },
    migrates: true,
    ...more,
  };
  return transaction({ ...HANDOVER, passage }, { migration: { ...MIGRATION, ...migration } });
}

export const vacated = (cut: OpenCut | null = CUT, plan = planWith([stepOf(1, 2)])): Partial<DeployEvidence> => ({
  plans: { [OLD.subject.plan]: OLD.plan, [NEXT.subject.plan]: plan },
  target: { ...TARGET, takenBy: 'tx-1', highestEpoch: 5, ...(cut && { cut }) },
  rows: seen(rows(5, null)),
});

/** The plan with its state in PostgreSQL alone, and with a release command. */
export const withDatabase = (plan: Plan): Plan => ({
  ...plan,
  state: plan.state && {
    ...plan.state,
    stores: [],
    fence: 'sessions-ended',
    postgres: { id: 'journal', secret: { name: 'postgres', storedFor: plan.target }, variables: {}, overlap: true },
  },
  transition: { kind: 'migrate', migrations: [stepOf(1, 1)], everyRelease: 0, permitsIrreversible: false },
});

export const FINDINGS: DatabaseFindings = {
  copiedBytes: 1,
  copyMs: 1,
  leftOut: [],
  migrationMs: 1,
  changesState: true,
  changes: ['adds events.note'],
  breaksOld: [],
  breaksNew: [],
};

/** A release command whose backup was taken while the incumbent served. */
export const OVERLAPPING: Migration = {
  ...MIGRATION,
  to: MIGRATION.from,
  releaseCommand: true,
  epoch: 4,
  overlap: true,
  database: FINDINGS,
};
