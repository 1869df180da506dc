// The requests and results of fleet maintenance: upgrades of Idunn, backups of the fleet, and recovery.

import { z } from 'zod';
import { reasonShape } from './command.ts';
import { digest, instant, refusal } from './common.ts';
import type {
  FoundService,
  ImportedService,
  NamedBucket,
  OffsiteFetched,
  StoredBackup,
  TargetRecovery,
} from './offsite.ts';

/** `build` is `null` for a daemon that does not report its build and whose files have been replaced. */
const idunnVersion = z.object({ version: z.string().max(64), build: z.string().max(64).nullable() });

/** Records in the history what a command did to the fleet outside the daemon. */
export const maintenanceRequest = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.enum(['upgrade.done', 'upgrade.failed']),
    /** An upgrade is recorded once, however often it is reported. */
    upgrade: z.string().max(128),
    /** True for `idunn upgrade --back`, which returns to the former version of Idunn. */
    back: z.boolean(),
    from: idunnVersion.nullable(),
    to: idunnVersion,
    refusal: z.exactOptional(z.string().max(128)),
    ...reasonShape,
  }),
  z.strictObject({
    kind: z.literal('backup.taken'),
    file: z.string().max(4_096),
    bytes: z.int(),
    digest,
    ...reasonShape,
  }),
]);

/**
 * What a new version of Idunn does differently for one service. `refused` means that it would not deploy the live
 * commit again, `warning` that it accepts doubtful input, and `unchecked` that it could not tell. `service` is `null`
 * if the whole fleet is unchecked.
 */
const serviceChange = z.object({
  service: z.string().nullable(),
  kind: z.enum(['refused', 'question', 'warning', 'behaviour', 'unchecked']),
  text: z.string(),
});

export const upgrade = z.object({
  schema: z.literal('idunn.upgrade/v1'),
  fleet: z.string(),
  outcome: z.enum(['done', 'unchanged', 'checked', 'rolled-back', 'failed']),
  back: z.boolean(),
  /** The version before the upgrade. It is `null` if the fleet has never had a version. */
  from: idunnVersion.nullable(),
  to: idunnVersion,
  /** Absent if the versions were not compared, as with `--back`. */
  changes: z.exactOptional(z.array(serviceChange)),
  /** Helpers that still run the former version. */
  outdated: z.array(z.string()),
  /** Where the newer records were moved, if older ones were restored. */
  recordsAside: z.string().nullable(),
  refusal: refusal.nullable(),
});

export const regionUpgrade = z.object({
  schema: z.literal('idunn.region-upgrade/v1'),
  region: z.string(),
  /** `upgrade`: the member's last answer, or `null` if it gave none. */
  members: z.array(z.object({ name: z.string(), upgrade: upgrade.nullable() })),
  floor: z.int(),
  refusal: refusal.nullable(),
});

export const fleetBackup = z.object({
  schema: z.literal('idunn.fleet-backup/v1'),
  file: z.string(),
  bytes: z.int(),
  fleet: z.string(),
  takenAt: instant,
  /** The first few entries that were omitted or not copied exactly. */
  flaws: z.array(z.string()),
  digest,
});

export const fleetRestore = z.object({
  schema: z.literal('idunn.fleet-restore/v1'),
  backup: fleetBackup,
  directory: z.string(),
  /** Whether the fleet's releases are on this machine, so the daemon can resume what the records show as admitted. */
  resumes: z.boolean(),
  /** Configuration files that already existed with different content and were kept. */
  kept: z.array(z.string()),
  /** Where the previous records and keys were moved. */
  replaced: z.string().nullable(),
  /** `missing`: paths that the binding names and this machine lacks. */
  targets: z.array(
    z.object({
      target: z.string(),
      /** The remote machine that the target's binding names. The target's programs may still be running there. */
      machine: z.exactOptional(z.string()),
      stateRoot: z.string().nullable(),
      missing: z.array(z.object({ field: z.string(), path: z.string() })),
    }),
  ),
});

export type IdunnVersion = z.infer<typeof idunnVersion>;
export type MaintenanceRequest = z.infer<typeof maintenanceRequest>;
export type Upgrade = z.infer<typeof upgrade>;
export type RegionUpgrade = z.infer<typeof regionUpgrade>;
export type FleetBackup = z.infer<typeof fleetBackup>;
export type FleetRestore = z.infer<typeof fleetRestore>;

/** The result of checking a fleet's files and records with one version of Idunn. */
export interface FleetCheck {
  /** The files that have faults. */
  readonly faulty: readonly { readonly file: string; readonly line: number; readonly message: string }[];
  /** The current format of the record store. `null` if there is no store. */
  readonly storeFormat: number | null;
  /** Why the version cannot read the records; `null` if it can. */
  readonly unreadable: string | null;
  /** Set if the version obeys revocations. Without it, the version would start a revoked build. */
  readonly knowsRevocations?: true;
  /** The newest format of a region that the version reads. Absent if that is at most 1. */
  readonly regionFormat?: number;
  /** The targets on other machines. Absent if the version would treat them as local. */
  readonly elsewhere?: readonly string[];
  /** The targets whose live release has `[roots]`. Absent if the version would not find their files. */
  readonly inRoots?: readonly string[];
  /** The targets whose live image is sealed by its layers. Absent if the version could not load it. */
  readonly inLayers?: readonly string[];
  /** The features in use that `53424c07` would mishandle, each with a remedy. Releases up to that one omit this. */
  readonly newerUses?: readonly { readonly what: string; readonly remedy: string }[];
  /** The same for `6cc5d56c`, which would mishandle splits and some Compose projects. */
  readonly projectUses?: FleetCheck['newerUses'];
  /** The live websites that require a login. Absent if the version does not know logins. */
  readonly loginUses?: FleetCheck['newerUses'];
}

/** A fleet that was restored from a bucket, and what is left to do. */
export interface FleetRecovery {
  readonly source: string;
  readonly restored: FleetRestore;
  readonly targets: readonly TargetRecovery[];
}

/**
 * Operations that the CLI delegates to a program in the daemon's package. They work with or without a running daemon.
 */
export interface MaintenanceOrders {
  /** Reads the files, and a copy of the records. */
  check: { ask: null; answer: FleetCheck };
  /** Compares this version with the release `since`, for each service. With `back`, the fleet returns to that one. */
  changes: { ask: { readonly since: string; readonly back?: true }; answer: readonly z.infer<typeof serviceChange>[] };
  /** Saves a verified copy of the records as a build left them. */
  saveRecords: { ask: { readonly build: string }; answer: null };
  /** What `returnRecords` would lose, as `SUBJECT KIND`; `null` if the build has no copy. */
  recordedSince: { ask: { readonly build: string }; answer: readonly string[] | null };
  /** Restores a build's saved records, if there are any. Returns where the current store was moved. */
  returnRecords: { ask: { readonly build: string }; answer: string | null };
  /** Undoes `returnRecords`: the store that was moved to `aside` becomes the current one again. */
  regainRecords: { ask: { readonly build: string; readonly aside: string }; answer: null };
  backup: { ask: { readonly to: string | null; readonly reason: string | null }; answer: FleetBackup };
  verify: { ask: { readonly file: string }; answer: FleetBackup };
  restore: {
    ask: { readonly file: string; readonly confirm: string | null; readonly reason: string | null };
    answer: FleetRestore;
  };
  /**
   * Decrypts a backup from the fleet's bucket into `directory`. `name` is a file name, or a subject to select its
   * newest backup.
   */
  fetch: {
    ask: { readonly name: string; readonly keys: readonly string[]; readonly directory: string };
    answer: OffsiteFetched;
  };
  /**
   * Restores the fleet's own backup from a bucket. Until the recovery ends, a repeated call only rereads the bindings.
   */
  recover: {
    ask: {
      readonly bucket: NamedBucket;
      readonly keys: readonly string[];
      readonly source: string | null;
      /** Names of backups to skip in favor of earlier ones. */
      readonly skip: readonly string[];
      readonly confirm: string | null;
    };
    answer: FleetRecovery;
  };
  /** Decrypts a target's backup for a recovery, replacing the previous one. Returns the file's path. */
  fetchForRecovery: {
    ask: {
      readonly bucket: NamedBucket;
      readonly keys: readonly string[];
      readonly backup: StoredBackup;
      /** The one service that is restored. Its files stay until `endService`. */
      readonly service?: string;
      /** The service is restored on this machine, so a project may be answered as a directory of plain files. */
      readonly isForThisMachine?: true;
    };
    answer: string;
  };
  /** Deletes the decrypted backup. If the recovery is complete, also deletes the plan. */
  endRecovery: { ask: { readonly isDone: boolean }; answer: null };
  /** Tells the old machine, through the bucket, that these services now belong to this one. */
  markRestored: {
    ask: Readonly<{ bucket: NamedBucket; source: string; targets: readonly string[]; isWholeFleet: boolean }>;
    answer: null;
  };
  findService: {
    ask: Readonly<{ bucket: NamedBucket; service: string; source: string | null; skip: readonly string[] }>;
    answer: FoundService;
  };
  /** What is left to do for the services that the daemon has imported. */
  planService: {
    ask: Pick<ImportedService, 'targets'> & Pick<FoundService, 'backups'>;
    answer: readonly TargetRecovery[];
  };
  /** Like `endRecovery`, for one service. */
  endService: { ask: Readonly<{ service: string; isDone: boolean }>; answer: null };
}
