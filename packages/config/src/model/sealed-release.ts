import type { Digest } from '@idunn/kernel';

/** One file of an artifact, as installed. */
export interface ArtifactFile {
  /** Relative to the artifact; empty for an artifact that is one file. */
  readonly path: string;
  readonly digest: Digest;
  readonly bytes: number;
  readonly executable: boolean;
  /**
   * A symbolic link's target, within the artifact; digest and bytes are then the target text's. Absent for a regular
   * file.
   */
  readonly link?: string;
}

export interface SealedArtifact {
  readonly id: string;
  readonly kind: 'file' | 'directory';
  /** The digest of the canonical file list. */
  readonly digest: Digest;
  readonly files: readonly ArtifactFile[];
}

/**
 * An artifact whose list of files lies beside the record. `ReleasePort.installed` returns the whole list as the
 * artifact's `files`. Everywhere else, they are only the `named` ones.
 */
export interface LongList {
  readonly id: string;
  readonly files: number;
  readonly bytes: number;
  /** The files that the plan names. */
  readonly named: readonly ArtifactFile[];
}

/** Build + binding + launch contract, content-addressed; the completion record of an installed release (F27). */
export interface SealedRelease {
  readonly schema: 'idunn.sealed-release/v1';
  readonly target: string;
  /** Digest of this record without `release`; names the release directory. */
  readonly release: Digest;
  /** The digest of source, recipe, inputs, steps and artifacts. It is the same in every fleet. */
  readonly build: Digest;
  readonly plan: Digest;
  readonly bindingDigest: Digest;
  /** For a static release: the digest of the plan's `site`. */
  readonly launchDigest: Digest;
  readonly revision: string;
  /**
   * The digest of what exec runs: the packaged file or the interpreter. For a static release: the artifact that is
   * served.
   */
  readonly executableDigest: Digest;
  /** The packaged entry of an interpreted program. */
  readonly entry: { readonly artifact: string; readonly path: string; readonly digest: Digest } | null;
  readonly artifacts: readonly SealedArtifact[];
  /** Omitted if the record lists every file. */
  readonly longLists?: readonly LongList[];
  /** The digest of the signed in-toto statement stored next to the release. */
  readonly provenance: Digest;
  readonly sealedBy: string;
}
