import type { LaunchProgram, LaunchValue } from './program.ts';

/** How a build takes over a state whose schema it does not write, as far as the binding permits it. */
export interface TransitionContract {
  /**
   * `migrate`: a migration changes the state in place. `fresh-root`: the state is set aside for an empty one. `none`:
   * the binding permits neither.
   */
  readonly kind: 'none' | 'migrate' | 'fresh-root';
  /** No schema is in the `from` of two, and every chain ends at the schema that the build writes. */
  readonly migrations: readonly PlannedMigration[];
  /** The place of the migration that keeps the schema and runs at each deployment of a new release, under any kind. */
  readonly everyRelease?: number;
  /** That migration is the recipe's `[release_command]`. It never runs without a sandbox. */
  readonly releaseCommand?: true;
  readonly permitsIrreversible: boolean;
}

export interface PlannedMigration {
  readonly from: readonly string[];
  readonly to: string;
  /** `null`: the service migrates by itself when it starts. */
  readonly run: { readonly program: LaunchProgram; readonly args: readonly LaunchValue[] } | null;
  /** After a failure the backup may take the state's place without a person's word. */
  readonly reversible: boolean;
  readonly timeoutMs: number;
}

/** The programs of a plan's migrations. */
export const migrationRuns = ({ transition }: { readonly transition?: TransitionContract }) =>
  (transition?.migrations ?? []).flatMap(({ run }) => run ?? []);
