import type { Readable } from 'node:stream';
import type { Evidence, Outcome } from '@idunn/kernel';
import type { BucketSettings } from '@idunn/replication/s3';

/** Where off-site backups go: an S3 bucket, a directory on an SFTP server, or a folder of this machine. */
export interface PlaceSettings extends Omit<BucketSettings, 'credentials'> {
  /** `text` is the content of a credentials file. A folder needs no credentials. */
  readonly credentials: BucketSettings['credentials'] | { readonly text: string } | null;
  /** The file in which the key of an SFTP server is kept after the first login. Without it, any key is accepted. */
  readonly knownHosts?: string;
}

export interface PlacedFile {
  /** The path below the destination's root. */
  readonly key: string;
  readonly bytes: number;
  /** When the file was last written, by the destination's clock. */
  readonly modifiedMs?: number;
}

/** How restic reaches one repository. */
export interface ResticLocation {
  readonly repository: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/** The plain files of a destination, and the way to its restic repositories. */
export interface OffsitePlace {
  /** Makes the destination ready for its first use. */
  create(): Promise<Outcome<unknown>>;
  /** Lists the files that match a path, in which `*` stands for a part of one name. It may list more. */
  find(pattern: string): Promise<Outcome<readonly PlacedFile[]>>;
  /** Lists the packs, indexes and snapshots of a restic repository, with few requests. It may list more. */
  repositoryFiles(repository: string): Promise<Outcome<readonly PlacedFile[]>>;
  /** The file appears whole or not at all. */
  upload(key: string, content: AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<Outcome<unknown>>;
  download(key: string): Promise<Evidence<AsyncIterable<Uint8Array> | Readable>>;
  remove(keys: readonly string[]): Promise<Outcome<unknown>>;
  /** Whether the destination keeps deleted files for a time, as a bucket with Object Lock does. */
  locksFiles(): Promise<boolean>;
  locate(repository: string): Promise<Outcome<ResticLocation>>;
  close(): void;
}

/**
 * The directory of all repositories. It lies outside the fleets' folders, because S3 lists by prefix and a repository
 * has many files. A folder without this directory is taken for a disk that is not mounted.
 */
export const REPOSITORIES = 'restic';
