import { z } from 'zod';
import { reasonShape } from './command.ts';
import { digest, instant, refusal } from './common.ts';
import type { NamedBucket, OffsiteFetched, StoredBackup, TargetRecovery } from './offsite.ts';

/** `build` is `null` for a daemon that does not name its build, and whose files have been replaced. */
const idunnVersion = z.object({ version: z.string().max(64), build: z.string().max(64).nullable() });

/** What a command has done to the fleet beside its daemon, for the history. */
export const maintenanceRequest = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.enum(['upgrade.done', 'upgrade.failed']),
    /** An upgrade is entered once, however often it is told. */
    upgrade: z.string().max(128),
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

export const upgrade = z.object({
  schema: z.literal('idunn.upgrade/v1'),
  fleet: z.string(),
  outcome: z.enum(['done', 'unchanged', 'checked', 'rolled-back', 'failed']),
  back: z.boolean(),
  /** `null`: the fleet has never had a version. */
  from: idunnVersion.nullable(),
  to: idunnVersion,
  /** Helpers that still run the former version. */
  outdated: z.array(z.string()),
  /** Where the newer records were put, if older ones came back. */
  recordsAside: z.string().nullable(),
  refusal: refusal.nullable(),
});

export const fleetBackup = z.object({
  schema: z.literal('idunn.fleet-backup/v1'),
  file: z.string(),
  bytes: z.int(),
  fleet: z.string(),
  takenAt: instant,
  /** The first things that were left out or not copied faithfully. */
  flaws: z.array(z.string()),
  digest,
});

export const fleetRestore = z.object({
  schema: z.literal('idunn.fleet-restore/v1'),
  backup: fleetBackup,
  directory: z.string(),
  /** Whether the fleet's releases are here, so that the daemon goes on with what the records have admitted. */
  resumes: z.boolean(),
  /** Configuration files that were here with other content, and stay. */
  kept: z.array(z.string()),
  /** Where the records and keys that were here have been put. */
  replaced: z.string().nullable(),
  /** `missing`: paths that the binding names and this machine lacks. */
  targets: z.array(
    z.object({
      target: z.string(),
      /** The other machine that its binding names. Its programs may still run there. */
      machine: z.exactOptional(z.string()),
      stateRoot: z.string().nullable(),
      missing: z.array(z.object({ field: z.string(), path: z.string() })),
    }),
  ),
});

export type IdunnVersion = z.infer<typeof idunnVersion>;
export type MaintenanceRequest = z.infer<typeof maintenanceRequest>;
export type Upgrade = z.infer<typeof upgrade>;
export type FleetBackup = z.infer<typeof fleetBackup>;
export type FleetRestore = z.infer<typeof fleetRestore>;

/** What a version makes of a fleet's files and records. */
export interface FleetCheck {
  /** The files that have faults. */
  readonly faulty: readonly { readonly file: string; readonly line: number; readonly message: string }[];
  /** Of the record store as it is now; `null` if there is none. */
  readonly storeFormat: number | null;
  /** Why the version cannot read the records; `null` if it can. */
  readonly unreadable: string | null;
  /** Absent from the answer of a version that would start a revoked build. */
  readonly knowsRevocations?: true;
  /** The targets on other machines. Absent from the answer of a version that would take them for its own. */
  readonly elsewhere?: readonly string[];
}

/** A fleet that was restored from a bucket, and what is left to do. */
export interface FleetRecovery {
  readonly source: string;
  readonly restored: FleetRestore;
  readonly targets: readonly TargetRecovery[];
}

/** What the command has done by a program of the daemon's package, with or without a daemon. */
export interface MaintenanceOrders {
  /** Reads the files, and a copy of the records. */
  check: { ask: null; answer: FleetCheck };
  /** Keeps a verified copy of the records as a build has left them. */
  saveRecords: { ask: { readonly build: string }; answer: null };
  /** What `returnRecords` would lose, as `SUBJECT KIND`; `null` if the build has no copy. */
  recordedSince: { ask: { readonly build: string }; answer: readonly string[] | null };
  /** Puts a build's copy back, if it has one. Answers where the store went. */
  returnRecords: { ask: { readonly build: string }; answer: string | null };
  /** Undoes `returnRecords`. */
  regainRecords: { ask: { readonly build: string; readonly aside: string }; answer: null };
  backup: { ask: { readonly to: string | null; readonly reason: string | null }; answer: FleetBackup };
  verify: { ask: { readonly file: string }; answer: FleetBackup };
  restore: {
    ask: { readonly file: string; readonly confirm: string | null; readonly reason: string | null };
    answer: FleetRestore;
  };
  /** Decrypts a backup of the fleet's bucket into `directory`. `name`: a subject for its newest, or a file's name. */
  fetch: {
    ask: { readonly name: string; readonly keys: readonly string[]; readonly directory: string };
    answer: OffsiteFetched;
  };
  /** Restores the fleet's own backup from a bucket. Until that is done, a repeat only reads the bindings anew. */
  recover: {
    ask: {
      readonly bucket: NamedBucket;
      readonly keys: readonly string[];
      readonly source: string | null;
      /** Names of backups that are passed over for the ones before them. */
      readonly skip: readonly string[];
      readonly confirm: string | null;
    };
    answer: FleetRecovery;
  };
  /** Decrypts a target's backup for a recovery, in place of the one before. Answers the file. */
  fetchForRecovery: {
    ask: { readonly bucket: NamedBucket; readonly keys: readonly string[]; readonly backup: StoredBackup };
    answer: string;
  };
  /** Deletes the decrypted backup, and the plan too if all is done. */
  endRecovery: { ask: { readonly isDone: boolean }; answer: null };
}
