import { createHash } from 'node:crypto';
import { canonicalJson, type Digest, STORE_KINDS } from '@idunn/kernel';
import { LOSS_KINDS } from '@idunn/kernel/state-files';
import type { Header } from 'tar-stream';
import { z } from 'zod';

/** A backup is a gzipped tar file: first this entry, then the stores below `STATE`. */
export const MANIFEST = 'backup.json';
export const STATE = 'state';
export const MANIFEST_LIMIT_BYTES = 262_144;

const name = z.string().min(1).max(1_024);
/** A commit has a lower limit than other names here, because a restore writes it into a record. */
const commit = z.string().min(1).max(512);
const storePath = name.refine(isInside);

/** What only the backup of a Compose project has. The resolved model holds secrets, so it is not among it. */
const projectSchema = z.object({
  /** The images that ran on the data, by service. `pulledAs` names one that a registry has. */
  images: z.record(z.string(), z.object({ id: z.string(), pulledAs: z.string().nullable() })),
  /** The host paths and external volumes that the project writes to, and that this backup lacks. */
  unprotected: z.array(z.string()),
  /** How long the containers stood still; `null` if none was running. */
  frozenMs: z.number().nullable(),
  /** The rows of the live servers just before the copy, by `SERVICE/DATABASE`. A deployment's snapshot has none. */
  rows: z.exactOptional(z.record(z.string(), z.number())),
  /** The digest that the backup had before it was packed. A transaction knows it by that one. */
  unpackedDigest: z.exactOptional(z.string()),
});

export const manifestSchema = z.object({
  schema: z.literal('idunn.backup-manifest/v1'),
  fleet: name,
  target: name,
  /** `replaced`: the copy that a restore keeps of the state that it replaces. */
  kind: z.enum(['manual', 'scheduled', 'replaced', 'migration', 'deployment']),
  takenAt: z.iso.datetime(),
  actor: name,
  reason: z.string().nullable(),
  /** The commit that the data belongs to. Without `migratedBy`, it is only known to have been the last to run. */
  revision: commit,
  /**
   * The commits whose migrations the data has had, newest first. Absent if that is unknown. Empty if it is only known
   * that `revision` was not deployed on this data.
   */
  migratedBy: z.exactOptional(z.array(commit).readonly()),
  /** The data is what a failed deployment of `revision` has left, and may be half migrated. */
  afterFailure: z.exactOptional(z.literal(true)),
  /** The secrets that Idunn has generated for the service, by name, each encrypted with the daemon's key. */
  generatedSecrets: z.exactOptional(z.record(z.string(), z.string())),
  stateId: name,
  stateSchema: name,
  /** The lease epoch at the time of the backup. A restore continues with a higher one. */
  epoch: z
    .int()
    .min(0)
    .max(2 ** 48),
  stores: z.array(z.object({ id: name, kind: z.enum(STORE_KINDS), path: storePath })),
  /** The first few entries of the state root that were omitted or not copied exactly. */
  flaws: z.array(z.string()),
  /**
   * The `flaws` that mean a store's file is missing or may be wrong. Absent if there are no flaws, and in older
   * backups.
   */
  losses: z.exactOptional(z.array(z.object({ kind: z.enum(LOSS_KINDS), text: z.string() }))),
  /** Warnings about an exact backup, such as a database that only its program can check. */
  warnings: z.exactOptional(z.array(z.string())),
  /** Set if the backup holds the files of a running database server, which may be inconsistent. */
  unverified: z.exactOptional(z.literal(true)),
  /**
   * The row counts by `STORE/TABLE`, from the snapshot that was copied. Older backups have none, and single tables may
   * be missing.
   */
  rows: z.exactOptional(z.record(z.string(), z.number())),
  /** In a scrubbed backup: how many rows each statement has changed. */
  changedRows: z.exactOptional(z.array(z.object({ what: z.string(), rows: z.number().nullable() }))),
  project: z.exactOptional(projectSchema),
  /**
   * The files that a backup in parts holds unpacked. `liveBytes` of them are hard links to the live data in the state
   * root `root`. Without that figure, all may be. `liveFolders` is set once the backup has been given its own files
   * afterwards: other backups may then share, as their copy, each file outside those folders of the archive.
   */
  linked: z.exactOptional(
    z.object({
      files: z.int(),
      bytes: z.int(),
      root: z.string(),
      liveBytes: z.exactOptional(z.int()),
      liveFolders: z.exactOptional(z.array(z.string())),
    }),
  ),
  entries: z.int().nonnegative(),
  contentBytes: z.int().nonnegative(),
  /** How many of the content bytes are holes in sparse files, which need no space. */
  holeBytes: z.exactOptional(z.int().nonnegative()),
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/),
});

export type BackupManifest = z.infer<typeof manifestSchema>;
export type Content = Pick<BackupManifest, 'entries' | 'contentBytes' | 'digest'>;
export type BackupFacts = Omit<BackupManifest, keyof Content>;

/** Whether some files of the backup may be hard links to the live data, and so change with it. */
export const hasLiveFiles = ({ linked }: Pick<BackupManifest, 'linked'>): boolean =>
  linked !== undefined && linked.liveBytes !== 0;

/** The fields of a manifest that say how far the data is migrated. */
export const migrationFacts = ({ migratedBy, afterFailure }: MigrationFacts): MigrationFacts => ({
  ...(migratedBy && { migratedBy }),
  ...(afterFailure && { afterFailure }),
});
export type MigrationFacts = Pick<BackupManifest, 'migratedBy' | 'afterFailure'>;

/** Adds warnings without duplicates. The field stays absent if there are none. */
export function withWarnings<Facts extends BackupFacts>(facts: Facts, more: readonly string[]): Facts {
  return more.length === 0 ? facts : { ...facts, warnings: [...new Set([...(facts.warnings ?? []), ...more])] };
}

/**
 * The counts that fit into a manifest beside its secrets. Every version of Idunn limits a manifest's size. The largest
 * tables come first.
 */
export function recordedRows(
  rows: NonNullable<BackupManifest['rows']>,
  secrets: BackupManifest['generatedSecrets'] = {},
): NonNullable<BackupManifest['rows']> {
  let leftBytes = MANIFEST_LIMIT_BYTES / 2 - Buffer.byteLength(JSON.stringify(secrets));
  const fits = (table: readonly [string, number]): boolean => {
    leftBytes -= Buffer.byteLength(JSON.stringify(table, null, 2));
    return leftBytes > 0;
  };
  return Object.fromEntries(
    Object.entries(rows)
      .toSorted((a, b) => b[1] - a[1])
      .filter(fits),
  );
}

/** The images of a project's backup by service: a registry's digest, or else the id. Absent if it names no image. */
export function pulledImages({ project }: BackupManifest): { readonly images?: Record<string, string> } {
  const all = Object.entries(project?.images ?? {});
  const pins = all.map(([service, { id, pulledAs }]) => [service, pulledAs ?? id] as const);
  return all.length === 0 ? {} : { images: Object.fromEntries(pins) };
}

/** Whether no database in the backup had a problem. All warnings stored in a manifest concern databases. */
export const hasSoundDatabases = ({ warnings, losses = [] }: BackupManifest): boolean =>
  warnings === undefined && !losses.some(({ kind }) => kind === 'damaged' || kind === 'unreadable');

/** A relative path in normal form that stays below its root. */
export function isInside(path: string): boolean {
  return path.split('/').every((part) => part !== '' && part !== '.' && part !== '..');
}

/** One file, directory or symbolic link of a backup. */
export interface ArchiveEntry {
  /** Relative to the state root. */
  readonly path: string;
  /** Only the backup of a Compose project has the last two. A `link` is a further name of a file. */
  readonly type: 'file' | 'directory' | 'symlink' | 'link' | 'fifo';
  /** Permission bits only. */
  readonly mode: number;
  readonly size: number;
  readonly linkname: string | null;
}

/** The metadata that a restore reproduces. The digest does not cover it, but gzip's checksum does. */
export interface EntryDetails {
  /** The time of the last change, to the millisecond. */
  readonly mtime: Date;
  /** The permissions, with the setgid and sticky bits of a directory. */
  readonly mode: number;
  /** The file had holes, which the archive holds as zeros. */
  readonly isSparse: boolean;
  /** The owner as its container has it. Both are 0 if the state has only one. */
  readonly uid: number;
  readonly gid: number;
  /** The tar header as it was read, for a restore that keeps more than the fields above. */
  readonly header?: Header;
  /**
   * Set for a file that the backup holds unpacked. Unless it `isCopy`, it may be the live file. `isEdited` says that it
   * was changed in place since. `check` reads all of a copy, and repairs it if it can. `isSuspect` says that
   * the file was missing or had another size, so that `check` has run already.
   */
  readonly linked?: Readonly<{
    file: Buffer;
    isCopy: boolean;
    isEdited: boolean;
    isSuspect: boolean;
    check(): 'intact' | 'repaired' | 'damaged';
  }>;
}

/** The pax comment that marks a sparse file. Every tar silently ignores comments. */
export const SPARSE = 'sparse';

/** The digest of all entries and their bytes, in archive order. It excludes times and owners. */
export class ContentDigest {
  readonly #hash = createHash('sha256');
  entries = 0;
  contentBytes = 0;

  /** Adds an entry to the digest. The bytes of a file follow through `take`. */
  begin({ path, type, mode, size, linkname }: ArchiveEntry): void {
    this.#hash.update(`${canonicalJson({ path, type, mode, size, linkname })}\n`);
    this.entries += 1;
    this.contentBytes += size;
  }

  take(chunk: Uint8Array): void {
    this.#hash.update(chunk);
  }

  end(): Content {
    const digest: Digest = `sha256:${this.#hash.digest('hex')}`;
    return { entries: this.entries, contentBytes: this.contentBytes, digest };
  }
}
