import type { MigrationEnd } from '@idunn/authority';
import type { Plan, PlannedMigration } from '@idunn/config';

export const [OLD_SCHEMA, NEW_SCHEMA] = ['events-v1', 'events-v2'];
/** From this revision on, a build's migration is fixed and succeeds. */
export const MENDED = 3;

/** How a target's builds with the new schema take over a state with the old schema. */
export interface SimulatedMigration {
  /** `run` fails half way, and `at-once` before it has committed anything. */
  readonly fails?: 'rehearsal' | 'backup' | 'run' | 'at-once' | 'hanging';
  /** The step at which the driver first reports that the migration could not be undone. */
  readonly undoBlocked?: 'rehearsal' | 'backup';
  readonly irreversible?: true;
  /** The service migrates by itself, once it has its grant. */
  readonly atStart?: true;
  readonly freshRoot?: true;
  /** Builds with the old schema have a migration program that runs for every release, even on an empty state. */
  readonly everyRelease?: true;
  /**
   * Makes the `everyRelease` program a release command that may be skipped. It changes data only in these revisions.
   */
  readonly changesIn?: readonly number[];
  /** The migration also accepts the state that a failed run left behind. */
  readonly mends?: true;
  /** Builds of the old schema accept the new one. */
  readonly tolerated?: true;
}

/** What a machine's disk records about a grant. */
export interface SimulatedGrant {
  isBackedUp?: true;
  isVoid?: true;
  bootId?: string;
  end?: MigrationEnd;
  /** The server keeps a clone of the database for the undo. */
  hasClone?: boolean;
}

/** What happens to the content of a state. `grant` names a migration's grant by its release and epoch. */
export type MigrationEvent = { readonly kind: 'migration'; readonly target: string } & (
  | { readonly step: 'backed-up'; readonly grant: string; readonly file: string }
  | { readonly step: 'began'; readonly grant: string }
  /** `schema` is the state's schema now; `null` if the state is half migrated. */
  | { readonly step: 'ended'; readonly schema: string | null }
  /** `asked`: an operator requested the restore, after a warning about what it discards. */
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
    const skips = how.changesIn && ({ releaseCommand: true, skipsIfUnchanged: true } as const);
    return how.everyRelease ? { ...plan, transition: { ...transition, ...skips } } : plan;
  }
  const kind = how.freshRoot ? 'fresh-root' : 'migrate';
  return { ...plan, transition: { kind, migrations: how.freshRoot ? [] : [step], permitsIrreversible: true } };
}
