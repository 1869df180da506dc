import type { Digest } from '@idunn/kernel';

/** A file that somebody else built, as a request names it: an executable, or an archive of a directory. */
export interface BroughtArtifact {
  /** That of the recipe's artifact. */
  readonly id: string;
  /** Over the file as it is uploaded or downloaded. */
  readonly sha256: Digest;
  /** `null`: it was uploaded. */
  readonly url: string | null;
}

export interface PrebuiltArtifact extends BroughtArtifact {
  /** Who first asked for it with this commit. */
  readonly broughtBy: string;
}

/** A plan with this has no steps and no runners. Its commit gives the recipe, and nothing else. */
export interface PrebuiltContract {
  /** For each artifact, packed and unpacked. */
  readonly maxBytes: number;
  /** Those of the recipe's that were brought, in its order. A deployment needs them all. */
  readonly artifacts: readonly PrebuiltArtifact[];
}
