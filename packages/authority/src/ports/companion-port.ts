import type { LaunchContract, StateContract } from '@idunn/config';
import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';

/** The newest run of a companion in one activation. Runs count from 1. */
export type CompanionRun = { readonly name: string; readonly run: number } & (
  | {
      /** `starting`: the companion runs, but has not yet been verified against the seal (I2). */
      readonly state: 'starting' | 'running';
      readonly pid: number | null;
      readonly runningMs: number;
    }
  /** `how` completes a sentence about the run, such as `exited with code 3`. `asked`: `stopCompanions` stopped it. */
  | { readonly state: 'ended'; readonly how: string; readonly asked?: true }
);

export interface CompanionRequest {
  readonly target: string;
  readonly activation: Activation;
  readonly release: Digest;
  /** This companion's own contract. */
  readonly launch: LaunchContract;
  readonly state: StateContract | null;
  readonly name: string;
  readonly run: number;
  /**
   * The digests that the running process must match. `executable` is `null` if a changed host interpreter is allowed
   * (I9).
   */
  readonly sealed: { readonly executable: Digest | null; readonly entry: Digest | null };
}

/** Runs additional processes in an activation's process tree. A `companion-ended` event reports each exit. */
export interface CompanionPort {
  /**
   * Starts this run unless it or a later one was already started, and returns the newest run. A process that differs
   * from `sealed` is killed. Nothing starts in an activation that has ended or does not hold the lease (I1).
   */
  startCompanion(request: CompanionRequest): Promise<Outcome<CompanionRun>>;
  /**
   * Asks these companions and jobs, and every job of the binding, to exit. Kills them after `graceMs`. Everything else
   * keeps running.
   */
  stopCompanions(activation: string, names: readonly string[], graceMs: number): Promise<Outcome<'stopped'>>;
  /** The runs of those `names` that were ever started in the activation, by this daemon or an earlier one. */
  companions(target: string, activation: string, names: readonly string[]): Promise<Evidence<readonly CompanionRun[]>>;
}
