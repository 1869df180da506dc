// Policies and scenarios for rollouts in stages.
import type { RolloutPolicy } from '@idunn/config';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import type { TargetShape } from './world/sources.ts';

/** Each window is longer than the deadline of `warming`. */
export const WINDOW_MS = 2_000;

export const TWO_STAGES: RolloutPolicy = {
  by: 'client',
  stages: [
    { share: 25, windowMs: WINDOW_MS },
    { share: 50, windowMs: WINDOW_MS },
  ],
  minRequests: 50,
  settleMs: 300,
  pass: { success: 0.99, successDrop: null, clientErrorsRise: null, p95Ratio: 2 },
};

export const BY_HAND: RolloutPolicy = { ...TWO_STAGES, pass: null };

/** One writer whose candidate gets a share of the reads. */
export const READS: Partial<TargetShape> = { stores: 1, reads: true };

/** The ref of the candidate, whose first stage begins shortly after 200 ms. */
export const CANDIDATE = 'good/2';

/** A first deployment, and a second one that goes through the stages of its policy. */
export const staged = (more: Partial<Scenario> = {}, shape: Partial<TargetShape> = {}): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { stores: 0, routed: true, rollout: TWO_STAGES, ...shape } },
  deploys: [
    { target: 'app', atMs: 10, behaviour: 'good', revision: 1 },
    { target: 'app', atMs: 200, behaviour: 'good', revision: 2 },
  ],
  ...more,
});
