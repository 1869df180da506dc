import { createHash } from 'node:crypto';
import { canonicalJson, type Digest } from '@idunn/kernel';
import { z } from 'zod';
import { LOSS_KINDS } from '../copy/findings.ts';

/** A backup is a gzipped tar file: first this entry, then the stores below `STATE`. */
export const MANIFEST = 'backup.json';
export const STATE = 'state';
export const MANIFEST_LIMIT_BYTES = 262_144;

const name = z.string().min(1).max(1_024);
const storePath = name.refine(isInside);

export const manifestSchema = z.object({
  schema: z.literal('idunn.backup-manifest/v1'),
  fleet: name,
  target: name,
  /** `replaced`: the copy that a restore keeps of the state that it replaces. */
  kind: z.enum(['manual', 'scheduled', 'replaced', 'migration', 'deployment']),
  takenAt: z.iso.datetime(),
  actor: name,
  reason: z.string().nullable(),
  /** The commit of the release that the state belonged to. */
  revision: name,
  stateId: name,
  stateSchema: name,
  /** The epoch of the lease then. A restore goes on above it. */
  epoch: z
    .int()
    .min(0)
    .max(2 ** 48),
  stores: z.array(z.object({ id: name, kind: z.enum(['sqlite', 'files', 'postgres']), path: storePath })),
  /** The first things in the state root that were left out or not copied faithfully. */
  flaws: z.array(z.string()),
  /** The flaws by which a file of a store is missing or may be wrong. Absent without flaws, and in older backups. */
  losses: z.exactOptional(z.array(z.object({ kind: z.enum(LOSS_KINDS), text: z.string() }))),
  /** What a person should know of a backup that is exact, such as a database that only its program can check. */
  warnings: z.exactOptional(z.array(z.string())),
  /** It holds the files of a database server that ran meanwhile, and nobody knows whether they fit together. */
  unverified: z.exactOptional(z.literal(true)),
  entries: z.int().nonnegative(),
  contentBytes: z.int().nonnegative(),
  /** So many of these bytes are holes of sparse files, and need no room. */
  holeBytes: z.exactOptional(z.int().nonnegative()),
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/),
});

export type BackupManifest = z.infer<typeof manifestSchema>;
export type Content = Pick<BackupManifest, 'entries' | 'contentBytes' | 'digest'>;
export type BackupFacts = Omit<BackupManifest, keyof Content>;

/** The same with further warnings, each once. The field stays absent if there is none. */
export function withWarnings<Facts extends BackupFacts>(facts: Facts, more: readonly string[]): Facts {
  return more.length === 0 ? facts : { ...facts, warnings: [...new Set([...(facts.warnings ?? []), ...more])] };
}

/** No database in the backup had a finding. The warnings that a manifest is packed with are all of databases. */
export const hasSoundDatabases = ({ warnings, losses = [] }: BackupManifest): boolean =>
  warnings === undefined && !losses.some(({ kind }) => kind === 'damaged' || kind === 'unreadable');

/** A relative path in normal form that stays below its root. */
export function isInside(path: string): boolean {
  return path.split('/').every((part) => part !== '' && part !== '.' && part !== '..');
}

/** One file, directory or symbolic link of a backup. */
export interface ArchiveEntry {
  /** From the state root. */
  readonly path: string;
  readonly type: 'file' | 'directory' | 'symlink';
  /** Permission bits only. */
  readonly mode: number;
  readonly size: number;
  readonly linkname: string | null;
}

/** What comes back of an entry besides its content. The digest does not cover it; the checksum of gzip does. */
export interface EntryDetails {
  /** To the millisecond. */
  readonly mtime: Date;
  /** With the setgid and sticky bits of a directory. */
  readonly mode: number;
  /** The file had holes, which the archive holds as zeros. */
  readonly isSparse: boolean;
}

/** The comment in the extended header of a file with holes. Every tar passes over a comment in silence. */
export const SPARSE = 'sparse';

/** The digest of all entries and their bytes, in the order of the archive. Times and owners are no content. */
export class ContentDigest {
  readonly #hash = createHash('sha256');
  entries = 0;
  contentBytes = 0;

  /** The bytes of a file follow through `take`. */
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
