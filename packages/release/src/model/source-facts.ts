import type { Digest, Envelope } from '@idunn/kernel';
import type { Gitlink, SecretGrant } from '@idunn/schemas/plan-types';

/** What git plumbing proved about the selected source. Object ids are git's own, in the repository's object format. */
export interface SourceFacts {
  /** The canonical origin, as the binding writes it; `idunn:pushed` for a commit that was pushed from a clone. */
  readonly origin: string;
  /** The admitted ref, fully qualified, e.g. `refs/heads/main`. */
  readonly ref: string;
  readonly selection: 'pinned-object' | 'ref-head' | 'signed-authorization';
  readonly objectFormat: ObjectFormat;
  readonly commit: string;
  readonly tree: string;
  readonly recipePath: string;
  readonly recipeBlob: string;
  /** SHA-256 over the recipe's exact bytes. */
  readonly recipeDigest: Digest;
  /** Every submodule of the tree, those inside others included, a submodule before those inside it. */
  readonly gitlinks: readonly Gitlink[];
  /** `keep`: the binding admits that large files are staged as their pointers. */
  readonly lfsPointers: 'refuse' | 'keep';
  /** Links that lead outside the tree are left out of the stage. Absent: they are refused. */
  readonly outsideLinks?: 'omit';
  /** What the commit was selected by; `null` unless `selection` is `signed-authorization`. */
  readonly authorization: FrozenAuthorization | null;
  /** The binding's minimum revision, proven to be the commit itself or an ancestor of it. */
  readonly minimumRevision: string;
  /** Where the deploy keys and tokens came from that its origins were read with. Absent: none. */
  readonly credentials?: readonly SecretGrant[];
}

export type ObjectFormat = 'sha1' | 'sha256';

/** A release authorization as a plan keeps it: whole, so that it can be verified for as long as the plan is kept. */
export interface FrozenAuthorization {
  /** Over the exact signed bytes. */
  readonly digest: Digest;
  readonly keyId: string;
  /** The authorizer's raw Ed25519 public key in base64, as the binding named it then. */
  readonly publicKey: string;
  readonly sequence: number;
  /** The one build that sealing may come to; `null`: whichever comes out. */
  readonly build: Digest | null;
  /** ISO 8601, UTC. */
  readonly notAfter: string;
  readonly envelope: Envelope;
  /** The fleet that it was given for, where the plan came from another machine of a region. Absent: the plan's. */
  readonly fleet?: string;
}
