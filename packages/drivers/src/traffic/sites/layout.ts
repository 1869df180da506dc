import { readFileSync, readlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { SiteHeaders } from '@idunn/config';
import { type Digest, isErrno } from '@idunn/kernel';

/**
 * Idunn's two files in a release directory, beside the artifact. The driver writes them, and the file server reads
 * them.
 */
export const MANIFEST = '.idunn-release.json';
export const FLIP = '.idunn-flip.json';

/** Regular files by their path in the artifact. */
export type SealedFiles = readonly (readonly [path: string, digest: Digest])[];

/**
 * How one release is served. It is stored in the release directory, so one rename switches files and settings together.
 */
export interface SiteManifest {
  readonly schema: 'idunn.site-release/v1';
  readonly fleet: string;
  readonly target: string;
  readonly artifact: string;
  readonly fallback: string | null;
  readonly dotfiles?: readonly string[];
  readonly headers?: readonly SiteHeaders[];
  readonly files: SealedFiles;
  /** The files whose name was verified to contain a hash of their content. Absent if none was checked. */
  readonly hashed?: readonly string[];
}

/** The hashed assets of an earlier release that no later one has. */
export interface EarlierAssets {
  readonly directory: string;
  readonly artifact: string;
  /** Wall-clock time, so that it stays valid across a reboot. */
  readonly untilMs: number;
  readonly files: SealedFiles;
}

/** What the last flip to a directory added. */
export interface Flip {
  readonly schema: 'idunn.site-flip/v1';
  readonly carried: { readonly name: string; readonly digest: Digest } | null;
  /** Newest first. */
  readonly earlier: readonly EarlierAssets[];
  /** Names that look hashed, but have had different content before. */
  readonly reused?: readonly string[];
}

export const readManifest = (directory: string): SiteManifest | null =>
  readOwn<SiteManifest>(join(directory, MANIFEST), 'idunn.site-release/v1');

export const readFlip = (directory: string): Flip | null => readOwn<Flip>(join(directory, FLIP), 'idunn.site-flip/v1');

/** Returns `null` if the file is missing or is not Idunn's. */
function readOwn<T extends { readonly schema: string }>(file: string, schema: T['schema']): T | null {
  try {
    const value = JSON.parse(readFileSync(file, 'utf8')) as T | null;
    return value?.schema === schema ? value : null;
  } catch (error) {
    if (error instanceof SyntaxError || isErrno(error, 'ENOENT', 'ENOTDIR', 'ELOOP')) return null;
    throw error;
  }
}

/** The absolute path that a symbolic link names. */
export const linkedBy = (link: string): string => resolve(dirname(link), readlinkSync(link));
