// What the parts of the Compose driver offer each other.

import type { HealthContract, LaunchContract, ProjectWebsite } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { MountMode } from '@idunn/kernel/text';
import type { ReleaseProgress } from '@idunn/release';
import type { ComposeContext, ProjectRelease } from './context.ts';
import type { NamedResource } from './links/named.ts';
import type { ComposeModel } from './model.ts';
import type { ProjectPlacement } from './names.ts';

export interface LoadedProject {
  /** As Compose resolved it, with only the services of the chosen profiles. `placeOfPath` explains its paths. */
  readonly model: ComposeModel;
  /** The values of the project's variables. Compose needs them again for a secret that comes from `environment`. */
  readonly variables: Readonly<Record<string, string>>;
  /** The contents of the untracked files that the binding provides, by their path in the tree. */
  readonly uploads: ReadonlyMap<string, Buffer>;
  /** The paths of those uploads whose changes by a container are kept as data. */
  readonly writable?: readonly string[];
  /** The owners and modes that mounted paths have in the operator's folder, by their path in the tree. */
  readonly modes?: Readonly<Record<string, string>>;
  /** The networks and volumes as the files name them. */
  readonly named?: readonly NamedResource[];
  /** Takes the project's secrets out of a text (F30). */
  readonly redact: (text: string) => string;
}

/** `read/load.ts`: lets Compose read a tree with today's variables. Refuses whatever the plan does not grant (I11). */
export type LoadProject = (
  context: ComposeContext,
  request: { readonly target: string; readonly launch: LaunchContract; readonly tree: string },
  signal: AbortSignal,
) => Promise<Outcome<LoadedProject>>;

export interface ProjectImage {
  readonly id: Digest;
  /** The id in the release, if that was built on a member of a region whose Docker gives the image another. */
  readonly sealedId?: Digest;
  /** The image's name in the compose file, or `null` if it was built. */
  readonly name: string | null;
  /** `REPOSITORY@sha256:…` of an image that was pulled. */
  readonly pulledAs: string | null;
  /** Its `VOLUME`s, and its TCP ports of `EXPOSE`. */
  readonly volumes: readonly string[];
  readonly ports: readonly number[];
}

/** `images/sealed.ts`: a release's images by service. Any that Docker has lost is brought back first. */
export type EnsureImages = (
  context: ComposeContext,
  release: ProjectRelease,
  signal: AbortSignal,
) => Promise<Outcome<Readonly<Record<string, ProjectImage>>>>;

/** An uploaded file that a container may write. */
export interface WritableUpload {
  readonly content: Buffer;
  /** Its owner and mode in the operator's folder. */
  readonly mode?: MountMode;
}

/** By their path in the tree, without links. */
export type WritableUploads = ReadonlyMap<string, WritableUpload>;

/** A release, with the model that Compose runs at one placement. */
export interface RunnableProject extends ProjectRelease, Omit<LoadedProject, 'model' | 'writable'> {
  /** The uploads that lie in the data. `uploads` has only the others. */
  readonly writableUploads?: WritableUploads;
  readonly placement: ProjectPlacement;
  readonly images: Readonly<Record<string, ProjectImage>>;
  /** The model that runs: with images by id, names and paths of the placement, no TCP ports, and no restart policy. */
  readonly model: ComposeModel;
  /** Set if `model` has only the services of extra containers. It ends the names by which Compose knows them. */
  readonly suffix?: string;
  /** The model as it was written, for its restart policies. */
  readonly written: ComposeModel;
  /** Only on a copy that has company: the copy that owns the stand-ins for the shared networks. */
  readonly sharesOn?: ProjectPlacement;
}

/** `run/prepare.ts`: makes the model for a placement. It changes neither the data nor a container. */
export type PrepareProject = (
  context: ComposeContext,
  release: ProjectRelease,
  placement: ProjectPlacement,
  signal: AbortSignal,
) => Promise<Outcome<RunnableProject>>;

export interface StartOrders {
  readonly runsOneOffs: boolean;
  /** A deployment must not break a container that worked. A restart or a rollback serves whatever it can. */
  readonly isDeployment?: boolean;
  readonly isCanary?: boolean;
  /**
   * Called repeatedly once a website listens, until it returns `true`. A string says what is wrong. The start keeps
   * handling crashes meanwhile.
   */
  readonly isServing?: (
    address: { readonly host: string; readonly port: number; readonly pid: number },
    website: ProjectWebsite,
  ) => Promise<boolean | string>;
  /** Whether the website answers as a proxy does that cannot reach its app. */
  readonly isBadGateway?: (
    address: { readonly host: string; readonly port: number },
    website: ProjectWebsite,
  ) => Promise<boolean>;
  /** Called once the data is in place, and before any of these services starts on it. */
  readonly prepareData?: (starting: readonly string[]) => Promise<Outcome<unknown>>;
  /** The services whose failure does not fail the start. */
  readonly tolerated?: readonly string[];
  /** The services that were `steady` in this release's rehearsal. If one keeps crashing, the start fails sooner. */
  readonly steadyOnCopy?: readonly string[];
  readonly progress?: ReleaseProgress | undefined;
}

export interface StartReport {
  /** The services that did not crash after all their possible dependencies were up. */
  readonly steady: readonly string[];
}

/**
 * `run/start.ts`: makes the placement run exactly `project.model`. It removes the containers that differ, updates the
 * mounted files, starts the missing containers in Compose's order, and waits for their health checks. It does not probe
 * the website. A refusal quotes the last lines of the container that failed. Safe to repeat.
 */
export type StartProject = (
  context: ComposeContext,
  project: RunnableProject,
  orders: StartOrders,
  signal: AbortSignal,
) => Promise<Outcome<StartReport>>;

/** `run/stop.ts`: stops a placement's containers. Only those of the live project stay, with their networks. */
export type StopProject = (
  context: ComposeContext,
  placement: Pick<ProjectPlacement, 'target' | 'name' | 'isCopy'>,
  orders: { readonly graceMs: number },
) => Promise<Outcome<'stopped'>>;

export interface DataCopy {
  readonly bytes: number;
  /** How long the containers were frozen. */
  readonly frozenMs: number;
  /** What the operator should know, such as why the copy is not of one instant. */
  readonly notes: readonly string[];
}

/**
 * `trial/start-on-copy.ts`: starts a release on a data directory that it may change, where it reaches nothing (C2). It
 * passes once the health checks and the websites do. Nothing of it is left in Docker afterwards.
 */
export type StartProjectOnCopy = (
  context: ComposeContext,
  request: ProjectRelease & {
    readonly health: HealthContract;
    readonly data: string;
    /** Works with the containers once they are up. The model also has the services that were left out. */
    readonly whileRunning?: (project: RunnableProject, signal: AbortSignal) => Promise<void>;
  },
  signal: AbortSignal,
) => Promise<Outcome<{ readonly warnings: readonly string[] }>>;

/**
 * `watch/removal.ts`: called for a live container that has stopped, before it is removed. It saves the container's
 * log, and what it wrote outside its volumes. Visitors wait meanwhile. After a refusal, the container must stay.
 */
export type BeforeRemoval = (
  context: ComposeContext,
  container: { readonly target: string; readonly id: string },
) => Promise<Outcome<unknown>>;
