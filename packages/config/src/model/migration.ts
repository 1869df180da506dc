import type { LaunchProgram, LaunchValue } from './program.ts';

/** How a build takes over a state with a different schema, as far as the binding permits. */
export interface TransitionContract {
  /**
   * `migrate`: a migration changes the state in place. `fresh-root`: the state is set aside for an empty one. `none`:
   * the binding permits neither.
   */
  readonly kind: 'none' | 'migrate' | 'fresh-root';
  /** No schema appears in the `from` of two migrations, and every chain ends at the schema that the build writes. */
  readonly migrations: readonly PlannedMigration[];
  /**
   * The index of the migration that keeps the schema. It runs on every deployment of a new release, whatever `kind` is.
   */
  readonly everyRelease?: number;
  /** The `everyRelease` migration is the recipe's `[release_command]`. It never runs without a sandbox. */
  readonly releaseCommand?: true;
  /** If that command changes nothing on the rehearsal's copy, it does not run on the live data. */
  readonly skipsIfUnchanged?: true;
  readonly permitsIrreversible: boolean;
  /** A reversible migration is refused if Idunn could not undo it. Without this, Idunn warns. */
  readonly requiresUndo?: true;
}

export interface PlannedMigration {
  readonly from: readonly string[];
  readonly to: string;
  /** `null`: the service migrates by itself when it starts. */
  readonly run: { readonly program: LaunchProgram; readonly args: readonly LaunchValue[] } | null;
  /** After a failure, the backup may be restored without an operator's confirmation. */
  readonly reversible: boolean;
  readonly timeoutMs: number;
}

/** The programs of a plan's migrations. */
export const migrationRuns = ({ transition }: { readonly transition?: TransitionContract }) =>
  (transition?.migrations ?? []).flatMap(({ run }) => run ?? []);
