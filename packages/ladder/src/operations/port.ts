import type { Readable } from 'node:stream';
import type { Digest, Evidence, JsonObject, Outcome } from '@idunn/kernel';
import type { AppControl } from '../data/app-control.ts';
import type { Clearance } from '../guard/clearance.ts';
import type { ServicePlace } from '../places/schema.ts';

/** One thing that runs in a namespace. */
export interface Workload {
  /** `deployment/web`, `statefulset/db`, or a fleet's target. */
  readonly name: string;
  /** The running release: an image reference, or a build's digest. */
  readonly release: string;
  readonly replicas: number;
}

/** One place where a workload keeps data. `location` is an absolute path, or the name of a server's database. */
export interface WorkloadStore {
  readonly workload: string;
  readonly id: string;
  readonly location: string;
  /** Set if the workload runs on another machine now. What lies at `location` here is then not its data. */
  readonly elsewhere?: string;
}

/** What a release is made of. */
export type ReleaseSource =
  /** Rendered manifests, each a document as text. */
  | { readonly kind: 'manifests'; readonly documents: readonly string[] }
  /**
   * A declaration of what should be running. It can be passed on and compared, but applying it is refused with a
   * remedy.
   */
  | { readonly kind: 'chart'; readonly chart: string; readonly release: string; readonly values: JsonObject }
  /** A build by its digest, with the signed export that carries its bytes. */
  | { readonly kind: 'build'; readonly build: Digest; readonly export: string };

export interface InstalledChart {
  readonly chart: string;
  readonly chartVersion: string;
  readonly release: string;
  readonly revision: number;
  /** The values that the operator set, as `helm get values` shows them. They may contain secrets. */
  readonly values: JsonObject;
}

/** The progress of a rollout. */
export interface RolloutProgress {
  readonly workload: string;
  readonly updated: number;
  readonly ready: number;
  readonly wanted: number;
  /** What the rollout waits for, in a sentence. */
  readonly waitingOn: string;
}

export type RolloutEnd =
  | { readonly kind: 'ready' }
  | { readonly kind: 'failed'; readonly because: string }
  | { readonly kind: 'deadline'; readonly last: RolloutProgress | null };

export interface Placed {
  readonly namespace: string;
}

export interface ScaleOrder extends Placed {
  readonly workload: string;
  readonly replicas: number;
  readonly deadlineMs: number;
}

/** The read-only operations, which need no clearance from the guard. */
export interface ReleaseReadings {
  currentRelease(at: Placed & { readonly workload: string }): Promise<Evidence<string>>;
  workloads(at: Placed): Promise<Outcome<readonly Workload[]>>;
  /** The charts in a namespace. Omitted by drivers that have no charts. */
  charts?(at: Placed): Promise<Outcome<readonly InstalledChart[]>>;
  /** All namespaces, among which the ladder searches for generations. */
  namespaces(): Promise<Outcome<readonly string[]>>;
  /**
   * What must be applied elsewhere before the release can run there, such as a build's bytes. `null` if the release is
   * fetched by name.
   */
  exported(
    at: Placed & { readonly workload: string; readonly release: string },
  ): Promise<Outcome<ReleaseSource | null>>;
  /** The namespace that a host routes to. */
  hostOwner(host: string): Promise<Evidence<string>>;
  /** Waits for a rollout until it ends or `deadlineMs` have passed. */
  awaitRollout(
    at: Placed & { readonly workload: string; readonly deadlineMs: number },
    progress: (step: RolloutProgress) => void,
  ): Promise<RolloutEnd>;
}

/** The operations that change a slot. Each takes the clearance first, and resolves when the change is accepted. */
export interface ReleaseChanges {
  setRelease(
    clearance: Clearance,
    to: Placed & { readonly workload: string; readonly release: string },
  ): Promise<Outcome<void>>;
  /** `workload` is set if the source is for one workload and not the whole namespace. */
  apply(
    clearance: Clearance,
    to: Placed & { readonly source: ReleaseSource; readonly workload?: string },
  ): Promise<Outcome<void>>;
  /** Sets one workload's replica count, and resolves when exactly that many run and are ready. */
  scale?(clearance: Clearance, order: ScaleOrder, progress?: (step: RolloutProgress) => void): Promise<Outcome<void>>;
  /** Scales every workload to zero and remembers its replica count. */
  sleep(clearance: Clearance, at: Placed & { readonly deadlineMs: number }): Promise<Outcome<void>>;
  /** Scales every workload back to its remembered count, and resolves when all are ready. */
  wake(clearance: Clearance, at: Placed & { readonly deadlineMs: number }): Promise<Outcome<void>>;
  /** Routes the host to a service in the namespace. */
  routeHost(clearance: Clearance, to: Placed & HostRoute): Promise<Outcome<void>>;
  /** Removes the namespace's own route for the host. */
  dropRoute(clearance: Clearance, at: Placed & { readonly host: string }): Promise<Outcome<void>>;
}

export interface HostRoute {
  readonly host: string;
  readonly service: string;
  readonly port: number;
  /** The name of the certificate; `null` for plain HTTP. */
  readonly tls: string | null;
}

export interface DataReplacement extends Placed {
  readonly workload: string;
  /** Makes the copy. Only the drivers read `owner`, which describes the workload that gets it. */
  readonly source: (owner: unknown) => Promise<Outcome<Readable>>;
}

/** A cluster, a fleet, or whatever else runs slots. */
export interface ReleaseOperations extends ReleaseReadings, ReleaseChanges {
  /** Describes the cluster or fleet, for display. */
  readonly description: string;
  /** Stops one workload for a data move, and starts it again. Without this, the whole namespace sleeps. */
  controlOf?(workload: string, deadlineMs: number): AppControl;
  /** The stores of all workloads. Omitted by drivers that do not know them. */
  stores?(at: Placed): Promise<Outcome<readonly WorkloadStore[]>>;
  /** A new backup of all stores of a workload, scrubbed where it runs. The caller destroys the stream. */
  scrubbedCopy?(
    at: Placed & { readonly workload: string; readonly owner: unknown },
    settings: Omit<ServicePlace, 'name'>,
  ): Promise<Outcome<Readable>>;
  /** Restores a backup from `scrubbedCopy`, and starts the workload on it. Resolves with notes for the user. */
  replaceData?(clearance: Clearance, order: DataReplacement): Promise<Outcome<readonly string[]>>;
}
