import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import type { Proof, ProofRun } from '../proof.ts';

/** One part of the proof `compose-life`. It runs alone on the tests' Docker host, and makes its own fleet. */
export interface Part {
  /** The images that it pulls, each as `NAME` or `NAME:TAG`. */
  readonly images: readonly string[];
  /** No two parts may name the same figure. */
  run(scope: Scope, run: ProofRun): ReturnType<Proof['run']>;
}
