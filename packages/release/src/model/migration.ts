import type { LaunchProgram, LaunchValue } from './plan.ts';

/** How a build takes over a state whose schema it does not write, as far as the binding permits it. */
export interface TransitionContract {
  /** `migrate`: a migration changes the state in place. `fresh-root`: the state is set aside for an empty one. */
  readonly kind: 'migrate' | 'fresh-root';
  readonly migrations: readonly PlannedMigration[];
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
