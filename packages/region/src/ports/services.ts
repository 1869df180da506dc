import type { JobProgress, LocalData } from '@idunn/authority';
import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { Needs } from '../model/field-schemas.ts';

/** What this machine's own records say of a service. */
export interface LocalService extends LocalData {
  /**
   * `admitted`: a process is admitted, or is being restarted. `stopped`: the service is down, has left, or never ran.
   */
  readonly state: 'admitted' | 'stopped';
  /** What an operator did on this machine: `down`, `remove` or a hold. A move does not change it. */
  readonly wanted: 'running' | 'down' | 'held' | 'removed';
  /** The plan and the sealed release that are admitted, or were last. */
  readonly admitted: SealedRef | null;
  /** An operator's transaction on the service is in progress. */
  readonly busy: boolean;
}

/** A plan and its sealed release, as this machine's records name them. */
export interface SealedRef {
  readonly plan: Digest;
  readonly release: Digest;
}

export interface Arrived {
  /** The time from the program's launch until it was Ready. */
  readonly startMs: number;
}

export interface RequestCounts {
  readonly held: number;
  readonly failed: number;
}

/** This machine's engine. Every call is safe to repeat: a repeat joins the work in progress, or finds it done. */
export interface Services {
  /** `absent`: the machine has no record of the service. */
  read(service: string): Promise<Evidence<LocalService>>;
  /** Does everything before a start that needs neither the data nor the claim: plan, seal, stage the route. */
  prepare(service: string, release: Digest): Promise<Outcome<'prepared'>>;
  /**
   * Starts the package's program on the installed data, with epochs from `stamp`, and returns once it is admitted. A
   * refusal comes within about `withinMs`, and every process of the service has then exited.
   */
  arrive(
    service: string,
    request: {
      readonly stamp: number;
      readonly release: Digest;
      readonly withinMs: number;
      /** The data is whole up to this time. Scheduled runs that were due since about then are caught up. */
      readonly dataUntilMs?: number | undefined;
      readonly jobs?: JobProgress;
      /** Nothing starts. The service sleeps here, until an arrival without this field wakes it. */
      readonly asleep?: true;
    },
  ): Promise<Outcome<Arrived>>;
  /**
   * Stops the service here. The router holds requests, and no process can write once this returns. Nothing restarts the
   * service until `arrive`. It also cancels an arrival in progress.
   */
  leave(service: string): Promise<Outcome<'left'>>;
  /** Cancels the command that waits for a freeze or in the stages of a rollout, if one still does. */
  cancelForDrain(service: string): Promise<Outcome<unknown>>;
  /** Requests that were held and that failed since the last `leave`. */
  switchReport(service: string): Promise<Evidence<RequestCounts>>;
  /** Calls `listener` when the result of `read` may have changed. */
  subscribe(listener: (service: string) => void): void;
}

export interface StoredPackage {
  readonly release: Digest;
  readonly needs: Needs;
}

/** A package is all that another machine needs to run a release: the signed build export, the binding, the secrets. */
export interface Packages {
  /**
   * Uploads what a next home needs besides the data: changed secrets and the data's version. Returns soon, whether or
   * not that succeeds.
   */
  handOver?(service: string): Promise<void>;
  /**
   * Uploads one of this machine's sealed releases to the bucket. For a release that came from a package, returns that
   * package.
   */
  store(service: string, sealed: SealedRef): Promise<Outcome<StoredPackage>>;
  /** Fetches and checks a package, and makes binding, build and secrets known to this machine. It starts nothing. */
  install(service: string, release: Digest): Promise<Outcome<'installed'>>;
}
