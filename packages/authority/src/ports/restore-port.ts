import type { Plan } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import type { OwnerClaim } from './lease-port.ts';

export interface RestoreRequest {
  /** The id of the transaction. */
  readonly id: string;
  /** The plan whose state is replaced. Its build must accept the backup. */
  readonly plan: Plan;
  /** An absolute path on the target's machine. It may also name the only path to restore: see `restoreSourceOf`. */
  readonly file: string;
  /** The plan's release is to start on the restored state, so its secrets must be readable. */
  readonly restarts?: boolean;
  /** If the PostgreSQL server still has the state's database, it stays, and only the files are restored. */
  readonly keepsDatabase?: boolean;
  /** The name of another service whose backup is also accepted. */
  readonly fromService?: string;
  /** The command's consents. */
  readonly accept?: readonly string[];
}

/** Which code the data in a backup belongs to. A plain database dump carries no such information. */
export interface BackupVersion {
  /** The code version to deploy with the data. */
  readonly revision?: string;
  /**
   * The commits whose migrations the data has had, newest first. Absent if that is unknown. Empty if it is only known
   * that `revision` was not deployed on this data.
   */
  readonly migratedBy?: readonly string[];
  /** The data is what a failed deployment of `revision` has left, and may be half migrated. */
  readonly afterFailure?: true;
}

export interface BackupSecrets {
  /** The secrets that Idunn has generated for the service, encrypted, for the backup's manifest. */
  readonly generatedSecrets?: Readonly<Record<string, string>>;
}

/** The metadata of a backup that passed every check. */
export interface VerifiedBackup extends BackupVersion {
  readonly digest: string;
  readonly takenAt: string;
  readonly stateSchema: string;
  readonly epoch: number;
  /** The backup holds the files of a database server that was running during the copy. */
  readonly unverified?: true;
  /** For each container, the image that ran on the data: its `REPOSITORY@DIGEST`, or else its id. */
  readonly images?: Readonly<Record<string, string>>;
  /** Warnings about its databases. */
  readonly warnings?: readonly string[];
}

export interface ReplaceRequest extends RestoreRequest {
  /** The file must still have the content that was verified. */
  readonly digest: string;
  /** The epoch of the owner claim and of the new lease rows, which have no holder. */
  readonly epoch: number;
  readonly stateSchema: string;
  /** The claim of another owner that the operator has taken over. */
  readonly over: OwnerClaim | null;
  /** Who requested the restore and when. Recorded with the copy of the old state. */
  readonly actor: string;
  readonly askedAtMs: number;
  /** The version of the old state. If omitted, the saved copy of the old state names the plan's commit. */
  readonly replaced?: BackupVersion & BackupSecrets;
  /** The release that the old state belongs to. The saved copy of that state names this release's images. */
  readonly servedRelease?: Digest;
  /** Where to save the copy of the old state. If omitted, the machine uses its own directory for the target. */
  readonly backupRoot?: string;
}

export interface Replaced {
  /** The files or directories that hold the old state; none if there was no store. */
  readonly keptIn: readonly string[];
  /** What the backup could not bring back. */
  readonly warnings?: readonly string[];
}

/** Replaces a state with a backup. */
export interface RestorePort {
  /** Reads and checks the whole file. It does not touch the state. */
  verify(request: RestoreRequest, signal: AbortSignal, progress?: ReleaseProgress): Promise<Outcome<VerifiedBackup>>;
  /**
   * Called only when every process of the target is gone. A repeat with the same id finishes the work or finds it done.
   * After the refusal `restore-unfinished`, no lease can be read until a repeat succeeds. After any other refusal the
   * old state is intact.
   */
  replace(request: ReplaceRequest, signal: AbortSignal, progress?: ReleaseProgress): Promise<Outcome<Replaced>>;
}
