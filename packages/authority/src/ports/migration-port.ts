import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { Plan } from '@idunn/release';

/** One change of a state's schema by one sealed release. */
export interface StateChange {
  readonly plan: Plan;
  readonly release: Digest;
  /** The schema that the state has. */
  readonly from: string;
  /** Places in `plan.transition.migrations`, in the order in which they run; none for a fresh root. */
  readonly migrations: readonly number[];
  /** The directory for the backup. Without it, the machine uses its own directory for the target. */
  readonly backupRoot?: string;
}

/** Permits one run. The driver spends it before the program starts, so a repeat never runs the program again. */
export interface MigrationGrant extends StateChange {
  readonly id: string;
  readonly incarnation: IncarnationKey;
  /** The lease names nobody under this epoch; under any other the grant is void. */
  readonly epoch: number;
  /** The schema does not change, so retention may delete the backup later. */
  readonly keepsSchema: boolean;
  /** The commit that served last, for the backup's manifest. Without it, the plan's commit is recorded. */
  readonly revision?: string;
}

export interface MigrationBackup {
  readonly file: string;
  readonly digest: string;
  /** The size of the file, if it can still be read. */
  readonly bytes?: number;
}

/** Given only once every process of the run was seen gone. `interrupted`: it began, and nobody saw how it ended. */
export interface MigrationEnd {
  readonly outcome: 'succeeded' | 'failed' | 'interrupted';
  readonly tookMs: number;
  /** How it ended, with the last lines of its output. */
  readonly detail: string;
  /** Of the databases, after a run that succeeded. */
  readonly warnings?: readonly string[];
}

export interface MigrationRehearsal {
  readonly expectedGapMs: number;
  /** Of the start on the migrated copy. */
  readonly warnings?: readonly string[];
}

/** Changes a state between fence and grant. The backup comes back through `RestorePort.replace`. */
export interface MigrationPort {
  /** Backs up and migrates a copy of the state, which the incumbent goes on writing. A failure is a refusal. */
  rehearse(change: StateChange, signal: AbortSignal): Promise<Outcome<MigrationRehearsal>>;
  /** Takes a backup and verifies it. A repeat answers the same backup, and takes none of a state that has changed. */
  backUp(grant: MigrationGrant, signal: AbortSignal): Promise<Outcome<MigrationBackup>>;
  /** Runs the migrations, or sets the state aside for a fresh root. A repeat answers the first run's end. */
  run(grant: MigrationGrant, signal: AbortSignal): Promise<Outcome<MigrationEnd>>;
  /** Voids the grant and ends its processes. `absent`: it was never spent, and now never will be. */
  revoke(grant: MigrationGrant): Promise<Evidence<MigrationEnd>>;
}
