// The requests and answers about single volumes, folders and files of a backup.
import { z } from 'zod';
import { backup } from './backup.ts';
import { backupFile, pathInBackup } from './backup-file.ts';
import { reasonShape } from './command.ts';
import { instant, problem } from './common.ts';
import { offsite } from './offsite.ts';

/** The most entries in one answer. */
const CONTENTS_LIMIT = 5_000;

/** Without `path`, it asks for the volumes and mounted paths of a Compose project, or for a service's stores. */
export const backupContentsRequest = z.strictObject({
  file: backupFile,
  path: z.exactOptional(pathInBackup),
  /** Lists only the entries whose name contains this text, in any case. */
  search: z.exactOptional(z.string().max(255)),
  offset: z.exactOptional(z.int().min(0)),
  /** The default is 1,000. */
  limit: z.exactOptional(z.int().min(0).max(CONTENTS_LIMIT)),
});

export const backupEntry = z.object({
  /** As a request names it: `uploads/2027/a.jpg` in the volume `uploads`, or `./data/a.jpg` in a mounted folder. */
  path: z.string(),
  type: z.enum(['volume', 'folder', 'file', 'link', 'pipe']),
  /** The size and the number of the files at and below the path. */
  bytes: z.int(),
  files: z.int(),
  modifiedAt: instant,
  /** The live data has nothing at this path. */
  isMissing: z.boolean(),
});

export const backupContents = z.object({
  schema: z.literal('idunn.backup-contents/v1'),
  target: z.string(),
  file: z.string(),
  takenAt: instant,
  /** The entry at the requested path. It is `null` without a path, and so is `inPlace`. */
  entry: backupEntry.nullable(),
  /**
   * How the entry can get back to its original path: while the service runs, by a restore that stops it, or not at all.
   */
  inPlace: z
    .discriminatedUnion('kind', [
      z.object({ kind: z.literal('add') }),
      z.object({ kind: z.literal('replace'), hasDatabase: z.boolean() }),
      z.object({ kind: z.literal('refused'), refusal: problem.shape.refusal }),
    ])
    .nullable(),
  /** What lies directly in that entry, folders first. */
  entries: z.array(backupEntry),
  /** The number of such entries, without `offset` and `limit`. */
  total: z.int(),
});

/**
 * Both modes leave the service running, and change nothing that exists. `missing` adds what the live data lacks at and
 * below the path. `beside` writes into a new folder of the data directory.
 */
export const copyFromBackupRequest = z.strictObject({
  file: backupFile,
  path: pathInBackup,
  mode: z.enum(['missing', 'beside']),
  ...reasonShape,
});

export const copiedFromBackup = z.object({
  schema: z.literal('idunn.copied-from-backup/v1'),
  target: z.string(),
  file: z.string(),
  takenAt: instant,
  path: z.string(),
  mode: copyFromBackupRequest.shape.mode,
  /** Where the path now lies on the service's machine. */
  location: z.string(),
  files: z.int(),
  bytes: z.int(),
  warnings: z.array(z.string()),
});

export const followBackupRequest = z.strictObject({
  to: z.exactOptional(z.string().startsWith('/').max(4_096)),
  ...reasonShape,
});

/** One line about a long copy: what it does, how far it is, and the time left. */
export const copyProgress = z.object({ schema: z.literal('idunn.copy-progress/v1'), text: z.string() });

export const backupEvent = z.discriminatedUnion('schema', [copyProgress, backup, problem]);
export const offsiteBackupEvent = z.discriminatedUnion('schema', [copyProgress, offsite, problem]);
export const backupContentsEvent = z.discriminatedUnion('schema', [copyProgress, backupContents, problem]);
export const copyFromBackupEvent = z.discriminatedUnion('schema', [copyProgress, copiedFromBackup, problem]);

export type BackupEntry = z.infer<typeof backupEntry>;
export type BackupContents = z.infer<typeof backupContents>;
export type CopiedFromBackup = z.infer<typeof copiedFromBackup>;
export type CopyProgress = z.infer<typeof copyProgress>;
