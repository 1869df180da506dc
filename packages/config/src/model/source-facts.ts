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
  /** Every submodule of the tree, including nested ones. Each comes before those nested in it. */
  readonly gitlinks: readonly Gitlink[];
  /** `keep`: the binding allows large files to be staged as their LFS pointers. */
  readonly lfsPointers: 'refuse' | 'keep';
  /** Links that point outside the tree are omitted from the stage. If unset, they are refused. */
  readonly outsideLinks?: 'omit';
  /** The authorization that selected the commit. `null` unless `selection` is `signed-authorization`. */
  readonly authorization: FrozenAuthorization | null;
  /** The binding's minimum revision, proven to be the commit itself or an ancestor of it. */
  readonly minimumRevision: string;
  /** The sources of the deploy keys and tokens used to read the origins, if any. */
  readonly credentials?: readonly SecretGrant[];
  /** The whole tree of a generated source, by file name. */
  readonly files?: Readonly<Record<string, string>>;
}

export type ObjectFormat = 'sha1' | 'sha256';

/** A release authorization as stored in a plan. It is complete, so it can be verified as long as the plan is kept. */
export interface FrozenAuthorization {
  /** The digest of the exact signed bytes. */
  readonly digest: Digest;
  readonly keyId: string;
  /** The authorizer's raw Ed25519 public key in base64, as the binding listed it at the time. */
  readonly publicKey: string;
  readonly sequence: number;
  /** The only build that sealing may produce. `null` allows any build. */
  readonly build: Digest | null;
  /** ISO 8601, UTC. */
  readonly notAfter: string;
  readonly envelope: Envelope;
  /**
   * The fleet that the authorization was issued for, if the plan came from another machine of a region. Defaults to the
   * plan's fleet.
   */
  readonly fleet?: string;
}
