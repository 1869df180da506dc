import { z } from 'zod';
import { acceptShape } from './change-fields.ts';
import { name, reasonShape } from './command.ts';
import { instant } from './common.ts';
import { bucketCredentials } from './region.ts';

const offsiteFormat = z.enum(['age', 'restic']);

export const offsiteInitRequest = z.strictObject({
  bucket: z.string().max(2_048),
  /** Omitted fields keep their values from `[offsite]`. */
  credentials: z.exactOptional(bucketCredentials),
  caFile: z.exactOptional(z.string().max(4_096).nullable()),
  recipients: z.exactOptional(z.array(z.string().max(4_096)).min(1).max(16)),
  /**
   * The format of the backups. If it is omitted, an existing set-up keeps its format. A new one gets restic if there is
   * a `password` and restic can be used.
   */
  format: z.exactOptional(offsiteFormat),
  /** restic's password: the SHA-256 of the secret age key, in hexadecimal. */
  password: z.exactOptional(z.string().regex(/^[0-9a-f]{64}$/)),
  ...acceptShape,
});

export const offsiteBackupRequest = z.strictObject({ ...reasonShape });

const storedBackup = z.object({
  /** The object's key, below the prefix of the bucket's URL. */
  object: z.string(),
  /** The file's name once it is decrypted. */
  name: z.string(),
  /** A target, or `ID.fleet` for the fleet's own backup. */
  subject: z.string(),
  /** The fleet's folder, and the folder of the machine that uploaded the backup. */
  source: z.string(),
  takenAt: instant,
  /**
   * The upload time by the object store's clock. Set only if it is before `takenAt`, which happens if the machine's
   * clock was ahead.
   */
  uploadedAt: z.exactOptional(instant),
  /** For a restic snapshot, the size of its content. Most of that is shared with other snapshots. */
  bytes: z.int(),
  /** The id of the restic snapshot. Absent if the object itself is the backup, encrypted with age. */
  snapshot: z.exactOptional(z.string()),
  /** The repository has lost data that this snapshot needs. */
  isDamaged: z.exactOptional(z.literal(true)),
});

export const offsite = z.object({
  schema: z.literal('idunn.offsite/v1'),
  bucket: z.string(),
  /** The format of the backups. It is absent in the answer of an older daemon, which uses age. */
  format: z.exactOptional(offsiteFormat),
  recipients: z.array(z.string()),
  /** This machine's folder in the bucket. */
  source: z.string(),
  schedule: z.object({ cron: z.string(), timeZone: z.string(), keepDays: z.int(), nextAt: instant.nullable() }),
  /** Newest first. Includes backups from the fleet's earlier machines. */
  backups: z.array(storedBackup),
  /** Files of this machine that are still to be uploaded. */
  waiting: z.array(z.string()),
  /** Sentences that describe what a new machine would need in addition to the bucket. */
  lacks: z.array(z.string()),
  /** What a set-up has found, such as why it chose age. */
  notes: z.exactOptional(z.array(z.string())),
});

export const offsiteFetched = z.object({
  schema: z.literal('idunn.offsite-fetched/v1'),
  backup: storedBackup,
  file: z.string(),
  /** The snapshots of the app's servers. `file` is `null` if the bucket has none of that time. */
  parts: z.exactOptional(z.array(z.object({ target: z.string(), file: z.string().nullable() }))),
});

export const offsiteRestore = z.object({
  schema: z.literal('idunn.offsite-restore/v1'),
  source: z.string(),
  targets: z.array(
    z.object({
      target: z.string(),
      outcome: z.enum(['serving', 'not-started', 'failed']),
      /** When the data that came from the bucket was backed up. */
      dataAsOf: instant.nullable(),
      note: z.string().nullable(),
    }),
  ),
});

/** `file` is the decrypted backup of another fleet, and `source` its folder in the bucket. */
export const importServiceRequest = z.strictObject({
  service: name,
  file: z.string().startsWith('/').max(4_096),
  source: z.string().max(512),
});

export const importedService = z.object({
  schema: z.literal('idunn.imported-service/v1'),
  /** The app's parts and the app, each with the version that served last. */
  targets: z.array(
    z.object({
      target: z.string(),
      served: z.object({ commit: z.string(), ref: z.string(), wasUp: z.boolean() }).nullable(),
    }),
  ),
  needsDocker: z.boolean(),
  /** Sentences about the ports and directories that had to change. */
  changes: z.array(z.string()),
});

export type ImportServiceRequest = z.infer<typeof importServiceRequest>;
export type ImportedService = z.infer<typeof importedService>;
export type OffsiteInitRequest = z.infer<typeof offsiteInitRequest>;
export type StoredBackup = z.infer<typeof storedBackup>;
export type Offsite = z.infer<typeof offsite>;
export type OffsiteFetched = z.infer<typeof offsiteFetched>;
export type OffsiteRestore = z.infer<typeof offsiteRestore>;

/** A bucket given on the command line, for a machine that has no fleet yet. */
export interface NamedBucket {
  readonly url: string;
  readonly credentials: 'instance-role' | { readonly text: string };
  readonly caFile?: string;
}

/** Where the bucket has one service. */
export type FoundService = { readonly source: string; readonly backups: readonly StoredBackup[] } & (
  | /** It is of this fleet. `backups` has one for each service with data, except those in `lacking`. */
  { readonly kind: 'own'; readonly lacking: readonly string[] }
  /** `fleet` is the other fleet's backup. `hosts` are the machines that may have run the service since. */
  | { readonly kind: 'foreign'; readonly fleet: StoredBackup; readonly hosts: readonly string[] }
);

/** The recovery plan for one target on a new machine. */
export interface TargetRecovery {
  readonly target: string;
  /**
   * The first fault in the target's binding. With a fault, it is unknown whether the target has data to restore first.
   */
  readonly fault: string | null;
  /** Whether the target was running when the fleet was backed up. */
  readonly wasUp: boolean;
  /** The commit that was serving. `null` if the binding alone selects the commit. */
  readonly commit: string | null;
  /** The remote machine that the target's binding names. */
  readonly machine: string | null;
  readonly isInRegion: boolean;
  /** The target's state has a PostgreSQL database, whose server may have outlived the lost machine. */
  readonly hasDatabase?: true;
  /**
   * Set if the target is a server that Idunn runs. A `store` server starts empty, because its data is in its apps'
   * backups.
   */
  readonly server?: 'store' | 'snapshot';
  /** The server that contains the target's database, if Idunn runs that server. */
  readonly databaseIn?: string;
  /** The other services whose database this target may write to. It starts only once their data is restored. */
  readonly needsDataOf?: readonly string[];
  readonly state: {
    readonly root: string;
    /** The root holds a state that Idunn has owned. */
    readonly isClaimed: boolean;
    /** That state has not changed since the backup, which may therefore be newer. */
    readonly isOutdated?: true;
    readonly backup: StoredBackup | null;
  } | null;
  /** The target's origin, if that is a local repository, and the Git bundle with its commits. */
  readonly repository: { readonly path: string; readonly ref: string; readonly bundle: string } | null;
}
