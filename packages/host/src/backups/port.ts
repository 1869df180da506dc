import type { BackupTrialRunner } from '@idunn/drivers';
import type { Digest, Outcome } from '@idunn/kernel';
import type {
  AssembleRequest,
  BackupFacts,
  BackupFile,
  BackupListing,
  BackupUploadOrder,
  BrowsedBackup,
  BrowseRequest,
  CopiedPath,
  PathCopyRequest,
  TakeRequest,
  VerifyRequest,
} from '@idunn/stores';

/** Says where the backups of a target are. */
export interface BackupLocation {
  readonly target: string;
  /** `state.backup_root` of the binding. Without it, the machine uses its own directory for the target. */
  readonly backupRoot?: string;
}

interface WriteLocation extends BackupLocation {
  /** The file is only the input of another job. No list shows it, and the machine's next start deletes it. */
  readonly isTemporary?: true;
}

export interface HostBackupRequest
  extends Omit<TakeRequest, 'file' | 'mayBeEmpty' | 'shared' | 'isRehearsed' | 'lacks' | 'root' | 'freezer'>,
    BackupLocation {
  /** A new file, or a directory for one. Without it, the backup goes to the target's location. */
  readonly to?: string;
  /**
   * A project's backup shares its unchanged files with the others in its location: always, or only if the project has
   * linked files. Older agents refuse this.
   */
  readonly isInParts?: true | 'if-linked';
  /** The target is a Redis that runs at this address. It is asked for a snapshot, and its files are not read. */
  readonly snapshotFrom?: { readonly host: string; readonly port: number };
  /** For each Redis that is part of the app, a note that says where its snapshot is. */
  readonly snapshots?: readonly string[];
  /**
   * The release that a Compose project's data belongs to. The manifest names that release's images, and `launch`
   * belongs to the same release.
   */
  readonly release?: Digest;
}

export interface LocatedBackups extends BackupListing {
  readonly directory: string;
}

/** The backup files of one machine. Every path is a path of that machine. `RestorePort` puts a backup back. */
export interface HostBackups {
  /** Copies a state while its program runs. A restore or migration that is asked for later waits for the copy. */
  take(request: HostBackupRequest, signal: AbortSignal): Promise<Outcome<BackupFile>>;
  /** Checks a file as a restore would, and keeps nothing of it. */
  check(target: string, request: VerifyRequest, signal: AbortSignal): Promise<Outcome<BackupFile>>;
  /** Absent on an older agent. */
  readonly tryOut?: BackupTrialRunner['tryOut'] | undefined;
  /** Lists one level of a backup. Absent on an older agent, as is `copyPath`. */
  readonly browse?: ((request: BrowseRequest, signal: AbortSignal) => Promise<Outcome<BrowsedBackup>>) | undefined;
  /** Copies a path of a backup while the service runs. It changes nothing that exists. */
  readonly copyPath?: ((request: PathCopyRequest, signal: AbortSignal) => Promise<Outcome<CopiedPath>>) | undefined;
  /**
   * Reads a backup's generated secrets, and checks nothing. There are none in a dump, or in a file that a restore would
   * refuse. An agent that lacks this call also refuses a request that has such secrets.
   */
  readonly secretsIn?:
    | ((target: string, file: string) => Promise<Outcome<Pick<BackupFacts, 'generatedSecrets'>>>)
    | undefined;
  list(location: BackupLocation): Promise<Outcome<LocatedBackups>>;
  /** The bytes of a backup, as one archive. Reading throws if the file is not a backup of this target. */
  read(target: string, file: string): AsyncGenerator<Uint8Array>;
  /** Stores what another machine's `read` gave, and returns its path. Absent on an older agent. */
  readonly write?:
    | ((location: WriteLocation, bytes: AsyncIterable<Uint8Array>) => Promise<Outcome<string>>)
    | undefined;
  /** Verifies and stores a file that is not trusted. Absent on an older agent. */
  readonly upload?:
    | ((
        request: BackupUploadOrder & BackupLocation,
        bytes: AsyncIterable<Uint8Array>,
        signal: AbortSignal,
      ) => Promise<Outcome<BackupFile>>)
    | undefined;
  /** Deletes a backup. Throws if the file is not a backup of this target. */
  remove(target: string, file: string): Promise<void>;
  /** Deletes what a restore unpacked, after its transaction has ended. */
  discard(transaction: string): Promise<void>;
}

/** The build that a restore on a new server deploys. After a restore without code, the data belongs to another. */
export interface LiveBuild {
  readonly release: Digest;
  readonly commit: string;
}

/** Copies a state as `take` does, and lets `use` read the copy. `BackupDriver.withCopy` has the details. */
export type WithStateCopy = <T>(
  request: HostBackupRequest & { readonly live?: LiveBuild | undefined },
  signal: AbortSignal,
  use: CopyReader<T>,
) => Promise<Outcome<T>>;

/** `further` are the paths in `directory` that belong in an off-site backup besides the data. */
export type CopyReader<T> = (
  directory: string,
  facts: BackupFacts,
  signal: AbortSignal,
  further?: readonly string[],
) => Promise<Outcome<T>>;

/** Makes a backup from stores that the caller fetches. It replaces a file of the same `name` at the location. */
export type AssembleBackup = (
  request: Omit<AssembleRequest, 'file'> & BackupLocation & { readonly name: string },
  signal: AbortSignal,
) => Promise<Outcome<BackupFile>>;
