import { decide, decideContinuity, type EnginePorts, type MigrationPort } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import { GATED, NO_FAULTS, type Scenario } from '../scenario.ts';
import type { Behaviour } from '../world/behaviour.ts';
import type { SimulatedMigration } from '../world/migrations.ts';
import type { TargetShape } from '../world/sources.ts';
import type { Mutant } from './mutant.ts';

/** A build with the old schema is serving, and a build with the new schema follows. */
export const migrating = (
  migration: SimulatedMigration,
  behaviour: Behaviour = 'good',
  shape: TargetShape = { stores: 1, routed: true },
): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { ...shape, migration } },
  deploys: [
    { target: 'app', atMs: 10, behaviour: 'good', revision: 1 },
    { target: 'app', atMs: 200, behaviour, revision: 2, newSchema: true },
  ],
});

export const around =
  (change: (port: MigrationPort) => Partial<MigrationPort>) =>
  (ports: EnginePorts): EnginePorts =>
    ports.migration === undefined ? ports : { ...ports, migration: { ...ports.migration, ...change(ports.migration) } };

const GONE = { kind: 'gone', proof: 'tree-empty', forced: false } as const;

export const MIGRATIONS_MUTANTS: readonly Mutant[] = [
  {
    name: 'migrates beside an incumbent that it only believes gone',
    breaks: 'I1',
    scenario: migrating({}),
    ports: (ports) => ({ ...ports, workload: { ...ports.workload, stop: () => Promise.resolve(GONE) } }),
  },
  {
    name: 'migrates without a backup',
    breaks: 'I6',
    scenario: migrating({}),
    ports: around(() => ({ backUp: () => Promise.resolve(ok({ file: '/nowhere', digest: '/nowhere' })) })),
  },
  {
    name: 'runs a failed migration again',
    breaks: 'I6',
    scenario: migrating({ fails: 'run' }),
    ports: around((port) => ({
      run: (grant, signal) => port.run(grant, signal).then(() => port.run({ ...grant, id: 'again' }, signal)),
    })),
  },
  {
    name: 'restarts the old build on a half-migrated state',
    breaks: 'schema',
    scenario: migrating({ atStart: true, irreversible: true }, 'exits-after-grant', GATED),
    decideContinuity: (e) => {
      const { cut: _, ...target } = e.target;
      return decideContinuity({ ...e, target });
    },
    // The mark in the lease row is a second safeguard, so this variant must ignore it too.
    decide: (tx, e) => {
      if (tx.request.kind !== 'continuity' || e.rows.kind !== 'seen') return decide(tx, e);
      const unmarked = Object.entries(e.rows.value).map(
        ([store, row]) => [store, { ...row, stateSchema: row.stateSchema.replace(/-half-migrated$/, '') }] as const,
      );
      return decide(tx, { ...e, rows: { ...e.rows, value: Object.fromEntries(unmarked) } });
    },
  },
  {
    name: 'restores behind a candidate that had traffic',
    breaks: 'I12',
    scenario: migrating({}, 'worker-exits-at-start', { stores: 1, routed: true, worker: 'restart-process' }),
    decide: (tx, e) => {
      const next = decide(tx, e);
      const failure = next.kind === 'persist' && next.result?.outcome === 'operator-required' && next.result.refusal;
      if (!failure || tx.migration === undefined) return next;
      return { kind: 'persist', state: tx.state, entered: [], migration: { ...tx.migration, failure } };
    },
  },
];
