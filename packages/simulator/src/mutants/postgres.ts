import { type DatabaseFindings, decide, type EnginePorts, type LeasePort } from '@idunn/authority';
import { absent, ok } from '@idunn/kernel';
import { NO_FAULTS, POSTGRES, type Scenario } from '../scenario.ts';
import type { Behaviour } from '../world/behaviour.ts';
import type { SimulatedPostgres } from '../world/postgres-plan.ts';
import { ELSEWHERE, type TargetShape } from '../world/sources.ts';
import { around } from './migrations.ts';
import type { Mutant } from './mutant.ts';

/** A build serves from PostgreSQL, and a second one follows. */
export const onPostgres = (
  postgres: SimulatedPostgres,
  shape: Partial<TargetShape> = {},
  [first, second]: readonly [Behaviour, Behaviour] = ['good', 'good'],
): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { ...POSTGRES, ...shape, postgres } },
  deploys: [
    { target: 'app', atMs: 10, behaviour: first, revision: 1 },
    { target: 'app', atMs: 500, behaviour: second, revision: 2 },
  ],
});

export const COMPATIBLE: SimulatedPostgres = { overlap: true, releaseCommand: true, changes: 'compatible' };
export const BREAKING: SimulatedPostgres = { ...COMPATIBLE, changes: 'breaking' };

const UNKILLABLE = onPostgres({}, {}, ['unkillable', 'good']);

const lease =
  (change: (port: LeasePort) => Partial<LeasePort>) =>
  (ports: EnginePorts): EnginePorts => ({ ...ports, lease: { ...ports.lease, ...change(ports.lease) } });

const finding = (wrong: Partial<DatabaseFindings>) =>
  around((port) => ({
    async rehearse(change, signal) {
      const passed = await port.rehearse(change, signal);
      if (!passed.ok || passed.value.database === undefined) return passed;
      return ok({ ...passed.value, database: { ...passed.value.database, ...wrong } });
    },
  }));

export const POSTGRES_MUTANTS: readonly Mutant[] = [
  { name: 'locks roles and leaves their sessions', breaks: 'P1', scenario: UNKILLABLE, flaw: 'keeps-sessions' },
  { name: 'ends sessions and leaves their roles open', breaks: 'P1', scenario: UNKILLABLE, flaw: 'locks-nobody' },
  {
    name: 'takes the end of a process for the end of its statements',
    breaks: 'P1',
    scenario: onPostgres({}),
    ports: lease((port) => ({
      swap: (state, request) => port.swap(state, { ...request, overlap: true }),
      lockOut: async () => ok('locked-out'),
    })),
  },
  {
    name: 'overlaps across a breaking migration',
    breaks: 'P1',
    scenario: onPostgres(BREAKING),
    ports: finding({ breaksOld: [] }),
  },
  {
    name: 'leaves the role of a drained build open',
    breaks: 'P2',
    scenario: onPostgres({ overlap: true }),
    ports: lease(() => ({ lockOut: async () => ok('locked-out') })),
  },
  {
    name: 'leaves the role of an abandoned migration open',
    breaks: 'P2',
    scenario: onPostgres(COMPATIBLE, { migration: { fails: 'hanging' } }),
    ports: around(() => ({ revoke: async () => absent })),
  },
  {
    name: 'locks the roles after the row has moved',
    breaks: 'P3',
    scenario: onPostgres({ overlap: true }),
    flaw: 'locks-later',
  },
  { name: 'lets the owner log in', breaks: 'P4', scenario: onPostgres({}), flaw: 'owner-logs-in' },
  {
    name: 'rehearses on the live database',
    breaks: 'P5',
    scenario: onPostgres(COMPATIBLE),
    ports: (ports) =>
      around((port) => ({
        async rehearse(change, signal) {
          const rows = change.plan.state && (await ports.lease.read(change.plan.state));
          const epoch = rows?.kind === 'seen' ? (Object.values(rows.value)[0]?.epoch ?? 0) : 0;
          await port.run({ ...change, ...ELSEWHERE, id: 'rehearsal', epoch, keepsSchema: true }, signal);
          return port.rehearse(change, signal);
        },
      }))(ports),
  },
  {
    name: 'restores a backup that was taken while the old build served',
    breaks: 'P6',
    scenario: onPostgres(COMPATIBLE, { migration: { fails: 'run' } }),
    decide: (tx, e) => {
      const { state, migration, id, actor } = tx;
      const isDue = state.phase === 'aborting' && e.answers['replace-state'] === undefined;
      if (!isDue || !state.subject || !migration?.backup) return decide(tx, e);
      if (e.running.length > 0) return { kind: 'wait', what: 'the restore', remedy: '', untilMs: null, wakeAtMs: null };
      const { backup: file, from: stateSchema } = migration;
      const request = {
        id,
        actor,
        askedAtMs: 0,
        file,
        digest: file,
        epoch: e.target.highestEpoch + 1,
        stateSchema,
        over: null,
      };
      return { kind: 'act', effect: { kind: 'replace-state', plan: state.subject.plan, request } };
    },
  },
  {
    name: 'restores behind a worker that ran before its grant',
    breaks: 'P6',
    scenario: onPostgres({ overlap: true, changes: 'breaking' }, { routed: false }, ['good', 'other-schema']),
    decide: (tx, e) => {
      if (tx.migration === undefined) return decide(tx, e);
      const { served: _, ...migration } = tx.migration;
      return decide({ ...tx, migration }, e);
    },
  },
  {
    name: 'runs a release command twice',
    breaks: 'I6',
    scenario: onPostgres({ overlap: true, releaseCommand: true }),
    ports: around((port) => ({
      run: (grant, signal) => port.run(grant, signal).then(() => port.run({ ...grant, id: `${grant.id}-2` }, signal)),
    })),
  },
  {
    name: 'changes a database without a backup',
    breaks: 'I6',
    scenario: onPostgres(COMPATIBLE),
    ports: finding({ changesState: false }),
  },
];
