import type { ArtifactFile, SourceFacts } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';

export interface SourceRequest {
  readonly target: string;
  readonly origin: string;
  readonly ref: string;
  /** Whether a requested commit that was pushed is taken from the pushed commits, without contacting the origin. */
  readonly push?: boolean;
  readonly selection: SourceFacts['selection'];
  /** The requested commit, or its first digits. `null` means the newest commit of the ref. */
  readonly commit: string | null;
  /** The authorization that selected the commit. It is copied into the facts unchanged. */
  readonly authorization: SourceFacts['authorization'];
  readonly minimumRevision: string;
  readonly recipePath: string;
  /** The text of the recipe for a commit that has none. */
  readonly fallbackRecipe?: string;
  /** The text that a trial puts in place of the commit's recipe. */
  readonly triedRecipe?: string;
  /** The submodules that may be fetched: whole path, origin, and the ref that must contain the recorded commit. */
  readonly submodules: readonly { readonly path: string; readonly origin: string; readonly ref: string }[];
  /** Whether Git LFS pointer files are staged as they are. */
  readonly lfsPointers: 'refuse' | 'keep';
  /** Links that point outside the tree are omitted from the stage. If unset, they are refused. */
  readonly outsideLinks?: 'omit';
  /** Whether names in one directory may differ only by case, Unicode normalization or invisible code points. */
  readonly collidingNames: 'refuse' | 'keep';
}

export interface ResolvedSource {
  readonly facts: SourceFacts;
  /** The recipe's exact bytes in base64, of the commit that the facts name. */
  readonly recipe: string;
  /** The time spent waiting for the network. 0 for a source on this machine. */
  readonly fetchMs: number;
  /** The texts of the commit's files that name versions of tools, by path. */
  readonly versionFiles?: Readonly<Record<string, string>>;
  readonly warnings?: readonly string[];
}

/** Reads a source and copies it out. It never writes to the origin and never makes a work tree of it. */
export interface SourcePort {
  /** Fetches the ref, proves the facts and reads the recipe. Refused unless everything is proven. */
  resolve(request: SourceRequest, signal: AbortSignal): Promise<Outcome<ResolvedSource>>;
  /**
   * Copies the exact tree into the stage, which must not contain a tree yet, and verifies the files on disk against the
   * facts. Returns the digest of the verified tree. A source that takes `listener` may verify each file as it passes.
   */
  stage(
    target: string,
    facts: SourceFacts,
    stage: StageId,
    signal: AbortSignal,
    listener?: TreeListener,
  ): Promise<Outcome<Digest>>;
  /** Gives a staged tree the `.git` of a clone. Each of `repositories` is empty, or the path of a submodule. */
  addHistory?(
    target: string,
    facts: SourceFacts,
    where: { readonly stage: StageId; readonly repositories: readonly string[] },
    signal: AbortSignal,
  ): Promise<Outcome<unknown>>;
}

/** Is told about each file of a tree while the tree is staged. `blob` is Git's id of a file's contents. */
export interface TreeListener {
  /** Whether the listener knows this regular file, and does not need it in the stage. */
  takes(path: string, blob: string, executable: boolean): boolean;
  /** Reports a file or link that was staged. Its digest was computed from the same bytes that matched `blob` (I2). */
  staged(file: ArtifactFile, blob: string): void;
  /** A link that leads out of the tree, and is left out of the stage. */
  omitted?(path: string): void;
}

/** Names one stage under Idunn's stage directory: a target, a dash and the 64 digits of a plan's digest. */
export type StageId = string;
