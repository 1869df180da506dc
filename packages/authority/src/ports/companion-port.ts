import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import type { LaunchContract, StateContract } from '@idunn/release';

/** The newest run of a companion in one activation. Runs count from 1. */
export type CompanionRun = { readonly name: string; readonly run: number } & (
  | {
      /** `starting`: it runs, and was not yet seen to be what was sealed (I2). */
      readonly state: 'starting' | 'running';
      readonly pid: number;
      readonly runningMs: number;
    }
  /** `how` completes a sentence about it: `exited with code 3`. `asked`: `stopCompanions` ended it. */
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
  /** What must be seen to run. `executable` is `null` where a changed interpreter of the host is allowed (I9). */
  readonly sealed: { readonly executable: Digest | null; readonly entry: Digest | null };
}

/** Runs further processes in an activation's tree. A `companion-ended` event tells the end of each. */
export interface CompanionPort {
  /**
   * Starts this run unless it or a later one was started before, and answers the newest run. A process that differs
   * from `sealed` is killed. Nothing starts in an activation that has ended or does not hold the lease (I1).
   */
  startCompanion(request: CompanionRequest): Promise<Outcome<CompanionRun>>;
  /** Asks these companions and jobs to end, kills them after `graceMs`, and leaves all else running. */
  stopCompanions(activation: string, names: readonly string[], graceMs: number): Promise<Outcome<'stopped'>>;
  /** Those of `names` that were ever started in the activation, by this daemon or an earlier one. */
  companions(target: string, activation: string, names: readonly string[]): Promise<Evidence<readonly CompanionRun[]>>;
}
