import type { Plan, RehearsalContract } from '@idunn/config';
import type { Digest, Evidence, Outcome, Question, Refusal } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { ReleaseProgress } from '@idunn/release';
import { z } from 'zod';
import { refusalSchema } from '../records/fields.ts';
import type { DatabaseFindings } from '../records/migration.ts';
import type {
  ConfinedReplay,
  Inspection,
  InspectionOrders,
  ReplayedPage,
  ReplayedStart,
  ReplayOrders,
} from './replay-port.ts';
import type { BackupSecrets, BackupVersion } from './restore-port.ts';
import type { UnsavedFindings } from './workload-port.ts';

/** What to expect if Idunn has to undo a failed migration. */
export const undoOutlookSchema = z.object({
  /** Why the undo would fail. */
  obstacles: z.array(refusalSchema).readonly(),
  /** What the undo would not bring back, such as `the replication slot debezium`. */
  losses: z.array(z.string()).readonly(),
  /** A requirement of the undo that Idunn cannot check. */
  unchecked: z.string().exactOptional(),
});
export type UndoOutlook = z.infer<typeof undoOutlookSchema>;

/** The id of a transaction's permission to migrate (its grant). A transaction has at most one. */
export const grantIdOf = (transaction: string): string => `${transaction}-migration`;

/** One change of a state's schema by one sealed release. */
export interface StateChange {
  readonly plan: Plan;
  readonly release: Digest;
  /** The schema that the state has. */
  readonly from: string;
  /** Indexes into `plan.transition.migrations`, in run order. Empty for a fresh root, or to rehearse only a start. */
  readonly migrations: readonly number[];
  /** The directory for the backup. Without it, the machine uses its own directory for the target. */
  readonly backupRoot?: string;
  /** The build that serves now, if every release is compared. A rehearsal checks whether it survives the change. */
  readonly incumbent?: { readonly plan: Plan; readonly release: Digest };
  /** The engine skips this change if it leaves the copy unchanged. The rehearsal then need not try a backup. */
  readonly isSkippable?: true;
  /** The operator accepts that data is left behind. Only set with the trait `keepsUnchanged`. */
  readonly newState?: true;
  /**
   * A later commit has migrated the data, so the incumbent's migrations may refuse that data. Only set with the trait
   * `keepsUnchanged`.
   */
  readonly isIncumbentBehind?: true;
  /**
   * The operator allows converting a database's files for a newer version. Only set with the trait `keepsUnchanged`.
   */
  readonly upgradeDatabase?: true;
  /** The requests to replay when the build starts on the migrated copy. Not used if every release is compared. */
  readonly replay?: ConfinedReplay;
}

/** A build that answers requests on a copy. Its plan may have no state. */
export interface ReplayChange extends Pick<StateChange, 'plan' | 'release' | 'from' | 'migrations'> {
  readonly rehearsal: RehearsalContract;
  readonly orders: ReplayOrders;
}

export interface InspectedChange extends ReplayChange {
  readonly orders: InspectionOrders;
}

/**
 * Permits one run. The driver consumes the grant before the program starts, so a retry never runs the program again.
 */
export interface MigrationGrant extends StateChange, BackupSecrets, Omit<BackupVersion, 'revision'> {
  readonly id: string;
  readonly incarnation: IncarnationKey;
  /** The lease has no holder under this epoch. Under any other epoch the grant is invalid. */
  readonly epoch: number;
  /** The incumbent keeps the lease under `epoch`, and serves during the backup and the run. */
  readonly overlap?: true;
  /** The run goes without a backup: the rehearsal changed nothing, or the disk has no room for one. */
  readonly withoutBackup?: true;
  /** The containers whose data the run converts, as the rehearsal did. The conversion needs `incumbent` to be set. */
  readonly upgrades?: readonly string[];
  /** The schema does not change, so retention may delete the backup later. */
  readonly keepsSchema: boolean;
  /** The commit that the data belongs to, for the backup's manifest. Without it, the plan's commit is recorded. */
  readonly revision?: string;
  /** For a snapshot, the release of `revision`. The backup's manifest names the images of this release. */
  readonly servedRelease?: Digest;
}

export interface MigrationBackup {
  readonly file: string;
  readonly digest: string;
  /** The size of the file, if it can still be read. */
  readonly bytes?: number;
  /** Set if Idunn would undo a failed migration. An older agent omits this field. */
  readonly undo?: UndoOutlook;
}

/**
 * Returned only after every process of the run is confirmed gone. `interrupted`: the run began, but its end was not
 * observed.
 */
export interface MigrationEnd {
  readonly outcome: 'succeeded' | 'failed' | 'interrupted';
  readonly tookMs: number;
  /** The part of `tookMs` in which the migration's programs ran. An older agent omits this field. */
  readonly programMs?: number;
  /** How the migration ended, with the last lines of its output. */
  readonly detail: string;
  /** Warnings about the databases after a successful run. */
  readonly warnings?: readonly string[];
}

/** Data among a container's own files, which ends with that container. */
export interface DroppedData {
  readonly service: string;
  readonly path: string;
  /** How to keep it, in whole sentences. */
  readonly advice: string;
  /** Why the container could not be searched. `path` is then `/`. */
  readonly unknownBecause?: string;
  /** The site is down, so a question would keep it down. */
  readonly isDown?: true;
}

/** A server that keeps its data in memory, and did not write it to the disk when Idunn asked. */
export interface UnsavedServer {
  readonly container: string;
  /** A clause. */
  readonly because: string;
}

export interface MigrationRehearsal extends ReplayedStart, UnsavedFindings {
  readonly expectedGapMs: number;
  /** How long the migration's programs and the builds ran on the copy. An older agent omits this field. */
  readonly programMs?: number;
  /** Set if every release is compared. */
  readonly database?: DatabaseFindings;
  /** The migration's programs left a complete copy unchanged. Only set for a skippable change without findings. */
  readonly changedNothing?: true;
  /** The lasting tables that the migration has emptied or dropped on the copy. */
  readonly emptied?: readonly string[];
  /** The changed containers that the copy ran without. */
  readonly untriedContainers?: readonly string[];
  /** The other services whose data the new version may have changed so that the old one breaks. No snapshot has it. */
  readonly unsavedProviders?: readonly string[];
  /** What would let the copy run all of this version, in whole sentences. */
  readonly advice?: string;
  /** The service keeps no data that an untried version could harm. */
  readonly hasNoData?: true;
  /** Warnings from the start on the migrated copy. */
  readonly warnings?: readonly string[];
  /** What to expect if the migration must be undone. An older agent omits this field. */
  readonly undo?: UndoOutlook;
  /** Why the backup before this change would not fit. An older agent refuses the rehearsal instead. */
  readonly noRoomForBackup?: Refusal;
  /** One question for each folder of which no copy fits, so that the backup would hold only hard links to it. */
  readonly hardLinked?: readonly Question[];
  /** The servers whose latest writes the backup may lack. */
  readonly unsavedServers?: readonly UnsavedServer[];
  /** What the replaced containers would take along. */
  readonly dropped?: readonly DroppedData[];
  /** The release's files that the service has changed too, and that the deployment would replace. */
  readonly displaced?: readonly string[];
}

/**
 * The steps of taking over containers that run outside Idunn. `free-ports` stops the containers that use the route's
 * ports. `copy` stops the others, and finishes copying the data. `check` changes nothing. `return` deletes the copy,
 * and restarts the stopped containers.
 */
export type MoveInStep = 'free-ports' | 'copy' | 'check' | 'return';

export interface MoveInRequest extends Pick<StateChange, 'plan' | 'release'> {
  readonly step: MoveInStep;
}

export interface MoveInReport {
  readonly warnings: readonly string[];
  /** Only for `check`: a client may have reached the release past its held route. */
  readonly mayHaveServed?: boolean;
}

/** Changes a state between fence and grant. `RestorePort.replace` restores the backup. */
export interface MigrationPort {
  /**
   * Backs up and migrates a copy of the state while the incumbent keeps writing the original. A failure is returned as
   * a refusal.
   */
  rehearse(change: StateChange, signal: AbortSignal, progress?: ReleaseProgress): Promise<Outcome<MigrationRehearsal>>;
  /**
   * Migrates a new copy, starts the build on it where it can reach nothing real, and observes what the orders name. A
   * refusal says why nothing was observed.
   */
  inspect?(change: InspectedChange, signal: AbortSignal): Promise<Outcome<Inspection>>;
  /** The pages of `inspect`. An older daemon calls this, and an older agent has only this. */
  replay?(change: ReplayChange, signal: AbortSignal): Promise<Outcome<readonly ReplayedPage[]>>;
  /** Takes a backup and verifies it. A repeat returns the same backup, and never backs up a state that has changed. */
  backUp(grant: MigrationGrant, signal: AbortSignal, progress?: ReleaseProgress): Promise<Outcome<MigrationBackup>>;
  /** Runs the migrations, or sets the state aside for a fresh root. A repeat returns the first run's result. */
  run(grant: MigrationGrant, signal: AbortSignal): Promise<Outcome<MigrationEnd>>;
  /** Revokes the grant and stops its processes. `absent`: the grant was never used, and now never will be. */
  revoke(grant: MigrationGrant): Promise<Evidence<MigrationEnd>>;
  /** Whether nothing was committed since the grant's backup. Call it once every process is gone. In doubt, `false`. */
  isUnchanged?(grant: MigrationGrant): Promise<boolean>;
  /** Why a second process could not use the live files now; `null` if it could. Only reads. */
  whyUnshared?(plan: Plan, signal: AbortSignal): Promise<string | null>;
  /** Drops what `backUp` has kept for a quick undo. The backup stays. */
  discardUndo?(grant: MigrationGrant): Promise<Outcome<'discarded'>>;
  /** One step of taking over the program that the rehearsal named as `movesFrom`. Safe to repeat. */
  moveIn?(request: MoveInRequest, signal: AbortSignal): Promise<Outcome<MoveInReport>>;
}
