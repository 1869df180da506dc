import type { AnyPlan, ArtifactFile, ArtifactSpec, SealedArtifact, SealedRelease, SourceFacts } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { AddedFiles, ReleaseCheck } from './release-port.ts';
import type { ChangeOwner } from './runner-port.ts';
import type { StageId } from './source-port.ts';

/** Manages the stages on this machine. A stage is a build's working directory, and belongs to Idunn. */
export interface StagePort {
  /** Discards the target's other stages, then creates an empty stage that replaces any existing one. */
  begin(target: string, stage: StageId, keep: ReadonlySet<StageId>): Promise<Outcome<'empty'>>;
  /**
   * The tree's digest when the stage holds exactly the tree of the facts and nothing was run in it; `null` otherwise.
   */
  verified(stage: StageId, facts: SourceFacts): Promise<Digest | null>;
  /** Marks a stage as holding exactly what materializing put there. */
  mark(stage: StageId): Promise<void>;
  /** Marks a stage as about to be changed by steps, so it is never again treated as the exact tree. */
  spoil(stage: StageId): Promise<void>;
  /** The digest of a regular file of the tree, reached without a link; `null` for anything else. */
  fileDigest(stage: StageId, path: string): Promise<Digest | null>;
  /** Hashes an artifact that the build steps produced. */
  artifact(stage: StageId, spec: ArtifactSpec): Promise<Outcome<SealedArtifact>>;
  discard(stage: StageId): Promise<void>;
  list(): Promise<readonly StageId[]>;
}

/**
 * Tracks the files that Idunn puts into a build's working directory (its stage), to tell later which ones a step has
 * changed. It can also reuse the unchanged files of the target's last build, which are called spare.
 */
export interface StageFilesPort {
  /** Whether the last build has left this file for reuse. */
  hasSpare(file: ArtifactFile): boolean;
  /** Moves these files of the last build into the tree. Returns false if one has changed since it was kept. */
  fill(files: readonly ArtifactFile[]): Promise<boolean>;
  /** Records the fingerprint of a source file. Call this as soon as the file is written. */
  add(file: ArtifactFile): void;
  readonly changeOwner: ChangeOwner;
  /**
   * Call this after each build step. It drops the fingerprints of the newest files, because a write in the same clock
   * tick would not change their ctime.
   */
  forgetNewest(): void;
}

/** Keeps the files that no step touched, so that the target's next build need not copy or hash them. */
export interface KeptStages {
  /** Gives the target's kept files to an empty stage. `undefined` if this machine keeps none. */
  open(plan: AnyPlan, stage: StageId): Promise<StageFilesPort | undefined>;
  filesOf(stage: StageId): StageFilesPort | undefined;
  /** Takes the tree out of a stage whose files are installed. */
  keep(plan: AnyPlan, stage: StageId): Promise<unknown>;
  /** Forgets the fingerprints of the target's stage. */
  close(target: string): void;
  /** Deletes the kept files of all targets if the disk is nearly full. */
  makeRoom(): Promise<unknown>;
}

export type KnownBlobs = ReadonlyMap<string, Pick<ArtifactFile, 'digest' | 'bytes'>>;

/** A cache of the digests of a target's files, by Git's id of their contents. */
export interface BlobDigests {
  read(plan: AnyPlan): Promise<KnownBlobs>;
  write(plan: AnyPlan, blobs: KnownBlobs): Promise<void>;
}

/** `built` means that a Dockerfile's step wrote the image's layers into this stage. */
export type LayersOrigin = 'built' | 'received';

interface InstallOptions {
  /** Where the image's layers come from. Without this field, the release shares no layer with other targets. */
  readonly layers?: LayersOrigin | undefined;
  /** Unless this is true, the release shares no file on disk with an earlier or a later one. */
  readonly mayShare?: boolean;
  /** Returns the tree from which to take a path, or `undefined` if the path is in the stage's own tree. */
  readonly treeOf?: ((path: string) => string | undefined) | undefined;
  /** The service's own directory for releases, which must exist. */
  readonly folder?: string | undefined;
  /** Called when the files are installed, while the stage still exists. */
  readonly whenCopied?: () => Promise<unknown> | undefined;
}

/** A file of an installed release that has not changed since it was sealed. */
export interface HeldFile {
  readonly file: ArtifactFile;
  /** Its absolute path. */
  readonly place: string;
}

/** The sealed releases installed on this machine. */
export interface ReleaseStorePort {
  /**
   * Links the files that the target's newest release holds, and copies the rest out of the stage. All are verified,
   * read-only and durable; the completion record is written last (F27). It may then have deleted the stage.
   */
  install(
    release: SealedRelease,
    provenance: string,
    stage: StageId,
    specs: readonly ArtifactSpec[],
    options?: InstallOptions,
  ): Promise<Outcome<'installed'>>;
  /** The digests of the files that `install` can link, and so needs from the stage only if they are damaged. */
  shareable?(target: string): Promise<ReadonlySet<Digest>>;
  /** The intact files of one artifact that `install` would not need from the stage. */
  heldFiles?(target: string, artifact: string): Promise<readonly HeldFile[]>;
  /** Copies a layer's file from any release into a directory. Returns its path, or `null` if none has it intact. */
  copyLayer?(layer: Digest, into: string): Promise<string | null>;
  /** Verifies every file against the completion record, and returns the record with all files (F13). */
  verify(release: Digest): Promise<Outcome<SealedRelease>>;
  /** See `ReleasePort.check`. */
  check(release: Digest, added?: AddedFiles): Promise<Outcome<ReleaseCheck>>;
  /** The completion record alone, unverified; `null` if there is none. */
  record?(release: Digest): Promise<SealedRelease | null>;
  /** The release that was sealed under this plan, if that is cached. */
  sealedUnder(plan: Digest): Promise<Digest | null>;
  remember(plan: Digest, release: Digest): Promise<void>;
  list(): Promise<readonly Digest[]>;
  /** Deletes one release, complete or not. */
  remove(release: Digest): Promise<void>;
}
