import type { Plan } from '@idunn/config';
import type { SimulatedPostgres } from './postgres-plan.ts';

/** A target with `shared_writers`. Beside PostgreSQL, `postgres` says how it migrates. */
export interface SimulatedSharing extends Pick<SimulatedPostgres, 'releaseCommand' | 'changes'> {
  /** Its SQLite database is not in WAL mode. */
  readonly hasJournal?: true;
  /** The stores in its root hold files, and no SQLite database. */
  readonly hasUploads?: true;
}

export function withSharing(plan: Plan, options: SimulatedSharing | undefined): Plan {
  const { state, launch, transition } = plan;
  if (options === undefined || state === null) return plan;
  const stores = state.stores.map((store) => (options.hasUploads ? { ...store, kind: 'files' as const } : store));
  const shared = { ...state, stores, sharedWriters: {} };
  if (state.postgres) return { ...plan, state: { ...shared, postgres: { ...state.postgres, overlap: true } } };

  const run = options.releaseCommand ? { program: launch.program, args: [] } : null;
  const everyReleaseStep = { from: [state.schema], to: state.schema, run, reversible: true, timeoutMs: 500 };
  const schemaMigrations = transition?.migrations.filter(({ from, to }) => !from.includes(to)) ?? [];
  return {
    ...plan,
    state: shared,
    transition: {
      kind: transition?.kind ?? 'none',
      migrations: [...schemaMigrations, everyReleaseStep],
      everyRelease: schemaMigrations.length,
      ...(options.releaseCommand && { releaseCommand: true }),
      permitsIrreversible: true,
    },
  };
}
