import { z } from 'zod';
import { backupFile } from './backup-file.ts';
import { name, reasonShape } from './command.ts';
import { digest, instant } from './common.ts';

/** An absolute path on the target's machine. */
const path = z.string().startsWith('/').max(4_096);

/** `to` is a new file, or a directory for one. Without it the backup goes to the target's backup directory. */
export const backupRequest = z.strictObject({ target: name, to: z.exactOptional(path), ...reasonShape });
export const checkBackupRequest = z.strictObject({ target: name, file: backupFile });
/** Names one backup of a target. If `file` is omitted, the newest backup is used. */
export const chosenBackupRequest = checkBackupRequest.partial({ file: true });

/**
 * The outcome of a test restore. `loaded` means that the data was restored completely, but the program was not started.
 * `not-tried` says nothing about whether the backup is good.
 */
const trialOutcome = z.enum(['verified', 'loaded', 'failed', 'not-tried']);

/** One backup file and the contents of its manifest. */
export const backup = z.object({
  schema: z.literal('idunn.backup/v1'),
  file: z.string(),
  bytes: z.int(),
  fleet: z.string(),
  target: z.string(),
  /** `replaced`: the copy that a restore keeps of the state that it replaces. */
  kind: z.enum(['manual', 'scheduled', 'replaced', 'migration', 'deployment']),
  takenAt: instant,
  actor: z.string(),
  reason: z.string().nullable(),
  /** The commit that the data belongs to. If `migratedBy` is absent, Idunn knows only that this commit ran last. */
  revision: z.string(),
  /**
   * The commits whose migrations have run on the data, newest first. The field is absent if they are unknown. It is
   * empty if Idunn knows only that `revision` was not deployed on this data.
   */
  migratedBy: z.exactOptional(z.array(z.string()).readonly()),
  /** The data is what a failed deployment of `revision` has left, and may be half migrated. */
  afterFailure: z.exactOptional(z.literal(true)),
  stateId: z.string(),
  stateSchema: z.string(),
  epoch: z.int(),
  stores: z.array(z.object({ id: z.string(), kind: z.string(), path: z.string() })),
  /** The first few entries of the state root that are missing from the backup or were not copied exactly. */
  flaws: z.array(z.string()),
  /** Warnings that apply although the copy is exact, such as something that would block a restore. */
  warnings: z.exactOptional(z.array(z.string())),
  /** The backup holds files of a database server that was running during the copy. `flaws` lists them. */
  unverified: z.exactOptional(z.literal(true)),
  entries: z.int(),
  contentBytes: z.int(),
  /** How many of these bytes are holes in sparse files. */
  holeBytes: z.exactOptional(z.int()),
  digest,
  /** Only for a Compose project. */
  project: z.exactOptional(
    z.object({
      /** The images that ran on the data, by service. `pulledAs` is the image's name in a registry, if it has one. */
      images: z.record(z.string(), z.object({ id: z.string(), pulledAs: z.string().nullable() })),
      /** The host paths and external volumes that the project writes to. They are not in any backup. */
      unprotected: z.array(z.string()),
      /** How long the project's containers were paused for the backup. `null` if none was running. */
      frozenMs: z.number().nullable(),
    }),
  ),
  /**
   * The files of large folders, which the backup holds unpacked. `bytes` above is without them. `liveBytes` of them are
   * hard links to the live data in the directory `root`. Without that figure, all may be.
   */
  linked: z.exactOptional(
    z.object({ files: z.int(), bytes: z.int(), root: z.string(), liveBytes: z.exactOptional(z.int()) }),
  ),
  /** The app's parts whose data is outside the app's stores. Each names its backup that was taken with this one. */
  parts: z.exactOptional(
    z.array(z.object({ target: z.string(), file: z.string().nullable(), bytes: z.exactOptional(z.int()) })),
  ),
  /** Set if `actor` uploaded this backup. */
  isUploaded: z.exactOptional(z.literal(true)),
  /**
   * Set only in a listing: whether the off-site bucket had this backup at the last upload. It is absent without
   * `[offsite]`, or while that is unknown.
   */
  offsite: z.exactOptional(z.boolean()),
  /** Set only in a listing: the backup's last test restore, if the service's recent history has one. */
  trial: z.exactOptional(z.object({ triedAt: instant, outcome: trialOutcome, reason: z.string().nullable() })),
});

export const backups = z.object({
  schema: z.literal('idunn.backups/v1'),
  target: z.string(),
  directory: z.string(),
  schedule: z.object({ cron: z.string(), timeZone: z.string(), keep: z.int(), nextAt: instant.nullable() }).nullable(),
  /** The app's parts that have data outside its stores. */
  partsWithData: z.exactOptional(z.array(z.string())),
  /** The database server that has all of this app's data. That server's backups serve as the app's backups. */
  dataIn: z.exactOptional(z.string()),
  /** Whether `[offsite]` covers the service. */
  hasOffsite: z.exactOptional(z.boolean()),
  /** Set if restic takes its own copies of the service, so that none of these files is uploaded. */
  hasOwnOffsiteCopies: z.exactOptional(z.literal(true)),
  /** The host paths and external volumes that a Compose project writes to now. No backup holds them. */
  unprotected: z.exactOptional(z.array(z.string())),
  /** Newest first. */
  backups: z.array(backup),
  unreadable: z.array(z.object({ file: z.string(), because: z.string() })),
});

/** The result of a test restore, which loads a backup into a throwaway store and starts a release on it. */
export const backupTrial = z.object({
  schema: z.literal('idunn.backup-trial/v1'),
  target: z.string(),
  file: z.string(),
  takenAt: instant.nullable(),
  triedAt: instant,
  outcome: trialOutcome,
  /** Why the outcome is not `verified`. */
  reason: z.string().nullable(),
  /** The commit of the release that the test restore used. */
  commit: z.string(),
  counts: z.object({ tables: z.int(), rows: z.number(), files: z.int() }).nullable(),
  notes: z.array(z.string()),
  /** The result of decrypting the off-site copy and comparing it with the backup, once that backup has loaded. */
  offsite: z.exactOptional(
    z.object({ outcome: z.enum(['identical', 'failed', 'not-tried']), reason: z.string().nullable() }),
  ),
});

/** A throwaway copy of a backup, on the daemon's machine. A client connects to its database with `variables`. */
export const openedBackup = backupTrial.pick({ target: true, file: true, notes: true }).extend({
  schema: z.literal('idunn.opened-backup/v1'),
  takenAt: instant,
  directory: z.string(),
  variables: z.record(z.string(), z.string()),
});

export const deleteUploadRequest = z.strictObject({ file: backupFile });

export const backupDownloadRequest = z.strictObject({ file: backupFile });

/** `ticket` fetches the file once, within a minute. */
export const backupDownload = z.object({
  schema: z.literal('idunn.backup-download/v1'),
  ticket: z.string(),
  name: z.string(),
});

/**
 * The state of an upload in pieces. The next piece must begin at `receivedBytes`. `file` is `null` until the last piece
 * has arrived and the backup is verified.
 */
export const backupUpload = z.object({
  schema: z.literal('idunn.backup-upload/v1'),
  receivedBytes: z.int(),
  file: z.string().nullable(),
});

export type BackupDownload = z.infer<typeof backupDownload>;
export type BackupUpload = z.infer<typeof backupUpload>;
export type BackupTrial = z.infer<typeof backupTrial>;
export type OpenedBackup = z.infer<typeof openedBackup>;
export type BackupRequest = z.infer<typeof backupRequest>;
export type BackupAnswer = z.infer<typeof backup>;
export type Backups = z.infer<typeof backups>;
