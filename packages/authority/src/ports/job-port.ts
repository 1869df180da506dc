import type { BoundJob } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { Exit, LaunchRequest } from './workload-port.ts';

/** An activation runs at most one process of a job. */
export interface JobProcess {
  readonly activation: string;
  readonly job: string;
  /** If set, a repeated `ended` returns the same result, because a reply from another machine may be lost. */
  readonly attempt?: string;
}

/** `launch` is the target's launch contract, with the job's program substituted. */
export type JobRequest = Omit<LaunchRequest, 'requestId' | 'start'> & {
  readonly job: string;
  /** Set for a job of the binding: what it runs in, and the `attempt` that `ended` will name. */
  readonly bound?: { readonly processType: string; readonly attempt: string };
};

/** The jobs that bindings define, from a local copy. They change without a deployment. */
export interface BoundJobsPort {
  /** `undefined` if the target's plan defines its jobs. `null` if its binding cannot be read (I10). */
  of(target: string): readonly BoundJob[] | null | undefined;
  /** The listener is called when a binding may have changed. */
  subscribe(listener: () => void): void;
}

export interface JobEnd {
  /** `null` if this daemon did not see the job exit, or the job never started. */
  readonly exit: Exit | null;
  /** A fence or the end of its activation stopped the job, regardless of its exit status. */
  readonly isCutOff: boolean;
}

/** Runs jobs inside an activation's process tree, so that fencing the activation also stops them (I1). */
export interface JobPort {
  /**
   * Refused as `join-closed` unless the activation is running and holds its lease. Starts nothing if the job already
   * runs.
   */
  start(request: JobRequest): Promise<Outcome<'started'>>;
  /** Throws if the answer cannot be determined (I10). */
  runs(process: JobProcess): Promise<boolean>;
  /** Resolves once no process of the job is left. Throws if that cannot be determined (I10). */
  ended(process: JobProcess): Promise<JobEnd>;
  /** Asks the job to exit, and kills it after `graceMs`. Throws if the job may still be running. */
  stop(process: JobProcess, graceMs: number): Promise<void>;
  /** Refuses if the target's jobs cannot come from its binding on this machine. Omitted by an older agent. */
  acceptsBound?(target: string): Promise<Outcome<'accepted'>>;
}
