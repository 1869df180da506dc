import type { Digest } from '@idunn/kernel';

/** An externally built file, as a request identifies it: an executable, or an archive of a directory. */
export interface BroughtArtifact {
  /** The id of the recipe's artifact. */
  readonly id: string;
  /** The digest of the file as it is uploaded or downloaded. */
  readonly sha256: Digest;
  /** `null` if the artifact was uploaded. */
  readonly url: string | null;
}

export interface PrebuiltArtifact extends BroughtArtifact {
  /** The actor that first requested this artifact for this commit. */
  readonly broughtBy: string;
}

/** A plan with this has no steps and no runners. Its commit supplies only the recipe. */
export interface PrebuiltContract {
  /** The size limit for each artifact, both packed and unpacked. */
  readonly maxBytes: number;
  /** The recipe's artifacts that were supplied, in recipe order. A deployment needs all of them. */
  readonly artifacts: readonly PrebuiltArtifact[];
}
