import type { LaunchContract, PlannedStep, RunnerGrant } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { StageId } from './source-port.ts';

export type ChangeOwner = (path: Buffer, user: { readonly uid: number; readonly gid: number }) => void;

export interface RunRequest {
  /** Unique for each run of a step. */
  readonly requestId: string;
  readonly stage: StageId;
  readonly step: PlannedStep;
  readonly grant: RunnerGrant;
  /** The plan's `cacheClearedBy`. A container engine reuses no layer that was built before the cache was cleared. */
  readonly cacheClearedBy?: string | undefined;
  /** For a preview's step: the service that it is a preview of. */
  readonly previewOf?: string | undefined;
  /** Set for the step of a tenant's service. */
  readonly tenant?: string | undefined;
  /** Set for the step of a Dockerfile. */
  readonly history?: SourceHistory | undefined;
  /** The id of the user that the release will run as. */
  readonly serviceUser?: number | undefined;
  /** Gives an entry of the tree to the step's user. A file whose owner is changed in another way is hashed again. */
  readonly changeOwner?: ChangeOwner | undefined;
  /** True if the previous step ran as the same user, and Idunn has added nothing to the tree since. */
  readonly ownsTree?: boolean | undefined;
  /**
   * Set if a Dockerfile's step writes the image's layers into the tree, in the directory `path`. `held` lists the layer
   * files that the target's newest release already has. The step may write an empty file in place of each.
   */
  readonly layers?: { readonly path: string; readonly held: readonly string[] } | undefined;
  /** Set with `layers`. See `ReleaseStorePort.copyLayer`. */
  readonly copyLayer?: ((layer: Digest, into: string) => Promise<string | null>) | undefined;
  /** Set for the step of a Compose project. */
  readonly project?: ProjectStep | undefined;
}

export interface ProjectStep extends SourceHistory {
  readonly target: string;
  readonly launch: LaunchContract;
  /** After a restore, the data there may hold images that no registry has. */
  readonly stateRoot?: string;
  /** A restore may also bring the images that were built from this commit. */
  readonly commit?: string;
  /** The release that served last. `isSameCode` is true if it has this build's code version. */
  readonly served?: { readonly release: Digest; readonly pinnedTags: readonly string[]; readonly isSameCode: boolean };
}

export interface SourceHistory {
  /** The paths in the tree that are the root of a repository: `''` for the tree itself, and each submodule's path. */
  readonly repositories: readonly string[];
  /** Makes a `.git` at each of these repositories. The runner removes them before the step ends. */
  readonly addHistory: (repositories: readonly string[], signal: AbortSignal) => Promise<Outcome<unknown>>;
}

export interface RunReport {
  readonly durationMs: number;
  readonly outputBytes: number;
  /** The external destinations that the step connected to, as unique `host:port` values sorted by name. */
  readonly contacted: readonly string[];
  /** The images that a Dockerfile was built from, each `REPOSITORY@sha256:…`. */
  readonly images?: readonly string[];
}

/**
 * Runs one step inside the stage. When the promise settles, no process of the step is left. A failure is a refusal
 * whose detail holds `exit`, `signal`, `lastLines` and `log` (the output's file).
 */
export interface RunnerPort {
  /** Kills any processes left in the stage by a run whose daemon crashed. */
  endAll(stage: StageId): Promise<void>;
  /** Removes what a container engine keeps of a removed target's builds. */
  forget?(target: string): Promise<void>;
  run(request: RunRequest, signal: AbortSignal, line: (text: string) => void): Promise<Outcome<RunReport>>;
}
