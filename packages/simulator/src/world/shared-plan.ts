import type { Plan } from '@idunn/config';
import type { SimulatedPostgres } from './postgres-plan.ts';

/** A target with `shared_writers`. Beside PostgreSQL, `postgres` says how it migrates. */
export interface SimulatedSharing extends Pick<SimulatedPostgres, 'releaseCommand' | 'changes'> {
  /** Its SQLite database is not in WAL mode. */
  readonly hasJournal?: true;
  /** The stores in its root hold files, and no SQLite database. */
  readonly hasUploads?: true;
}

export function withSharing(plan: Plan, how: SimulatedSharing | undefined): Plan {
  const { state, launch, transition } = plan;
  if (how === undefined || state === null) return plan;
  const stores = state.stores.map((store) => (how.hasUploads ? { ...store, kind: 'files' as const } : store));
  const shared = { ...state, stores, sharedWriters: {} };
  if (state.postgres) return { ...plan, state: { ...shared, postgres: { ...state.postgres, overlap: true } } };
  const run = how.releaseCommand ? { program: launch.program, args: [] } : null;
  const step = { from: [state.schema], to: state.schema, run, reversible: true, timeoutMs: 500 };
  const chain = transition?.migrations.filter(({ from, to }) => !from.includes(to)) ?? [];
  return {
    ...plan,
    state: shared,
    transition: {
      kind: transition?.kind ?? 'none',
      migrations: [...chain, step],
      everyRelease: chain.length,
      ...(how.releaseCommand && { releaseCommand: true }),
      permitsIrreversible: true,
    },
  };
}
