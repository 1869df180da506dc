import type { Plan, PlannedMigration } from '@idunn/release';

export const [OLD_SCHEMA, NEW_SCHEMA] = ['events-v1', 'events-v2'];
/** From this revision on a build's migration is mended, and succeeds. */
export const MENDED = 3;

/** How the builds of a target that write the new schema take over a state of the old one. */
export interface SimulatedMigration {
  readonly fails?: 'rehearsal' | 'backup' | 'run' | 'hanging';
  readonly irreversible?: true;
  /** The service migrates by itself, once it has its grant. */
  readonly atStart?: true;
  readonly freshRoot?: true;
  /** Builds of the old schema have a program for every release, which also runs on the empty state. */
  readonly everyRelease?: true;
  /** The migration is also written for the state that a failed run has left. */
  readonly mends?: true;
  /** Builds of the old schema accept the new one. */
  readonly tolerated?: true;
}

/** What happens to the content of a state. `grant` names a migration's grant by its release and epoch. */
export type MigrationDeed = { readonly kind: 'migration'; readonly target: string } & (
  | { readonly step: 'backed-up'; readonly grant: string; readonly file: string }
  | { readonly step: 'began'; readonly grant: string }
  /** `schema`: what the state has now; `null`: it is half migrated. */
  | { readonly step: 'ended'; readonly schema: string | null }
  /** `asked`: by an operator, who was told what a restore drops. */
  | { readonly step: 'put-back'; readonly file: string; readonly asked: boolean }
);

export function withMigration(plan: Plan, how: SimulatedMigration | undefined): Plan {
  const { state, launch } = plan;
  if (how === undefined || state === null) return plan;
  const run = how.atStart ? null : { program: launch.program, args: [] };
  const step: PlannedMigration = {
    from: [OLD_SCHEMA, ...(how.mends ? [`${OLD_SCHEMA}-half-migrated`] : [])],
    to: NEW_SCHEMA,
    run,
    reversible: !how.irreversible,
    timeoutMs: 500,
  };
  if (state.schema === OLD_SCHEMA) {
    if (how.tolerated) return { ...plan, state: { ...state, accepts: [OLD_SCHEMA, NEW_SCHEMA] } };
    const migrations = [{ ...step, to: OLD_SCHEMA }];
    const transition = { kind: 'migrate', migrations, everyRelease: 0, permitsIrreversible: true } as const;
    return how.everyRelease ? { ...plan, transition } : plan;
  }
  const kind = how.freshRoot ? 'fresh-root' : 'migrate';
  return { ...plan, transition: { kind, migrations: how.freshRoot ? [] : [step], permitsIrreversible: true } };
}
