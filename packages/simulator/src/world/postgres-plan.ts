import type { Plan } from '@idunn/config';

/** The id of a simulated PostgreSQL store. Its row is kept, and checked, like that of a lease file. */
export const DATABASE = 'lease';

/** A target whose first store is in PostgreSQL. Any further stores are files beside it. */
export interface SimulatedPostgres {
  readonly overlap?: true;
  readonly releaseCommand?: true;
  readonly backupOnDeploy?: true;
  readonly requiresUndo?: true;
  /** What each newer revision does to the database: in its release command, or else at its start. */
  readonly changes?: 'compatible' | 'breaking';
}

/** A defect inside the PostgreSQL driver, for the broken variants. */
export type DriverFlaw = 'keeps-sessions' | 'locks-nobody' | 'locks-later' | 'owner-logs-in';

export function withPostgres(plan: Plan, options: SimulatedPostgres | undefined, reversible: boolean): Plan {
  const { state, launch, transition } = plan;
  if (options === undefined || state === null) return plan;
  const stores = state.stores.slice(1);
  const postgres = {
    id: DATABASE,
    secret: { name: 'postgres', file: '/secrets/postgres' },
    variables: { DATABASE_URL: `{state-url:${DATABASE}}` },
    ...(options.overlap && stores.length === 0 && { overlap: options.overlap }),
    ...(options.backupOnDeploy && { backupOnDeploy: options.backupOnDeploy }),
  };

  const run = options.releaseCommand ? { program: launch.program, args: [] } : null;
  const everyReleaseStep = { from: [state.schema], to: state.schema, run, reversible, timeoutMs: 500 };
  const schemaMigrations = transition?.migrations.filter(({ from, to }) => !from.includes(to)) ?? [];
  return {
    ...plan,
    state: { ...state, stores, postgres, fence: stores.length === 0 ? 'sessions-ended' : 'tree-empty' },
    transition: {
      kind: transition?.kind ?? 'none',
      migrations: [...schemaMigrations, everyReleaseStep],
      everyRelease: schemaMigrations.length,
      ...(options.releaseCommand && { releaseCommand: true }),
      ...(options.requiresUndo && { requiresUndo: true }),
      permitsIrreversible: true,
    },
  };
}
