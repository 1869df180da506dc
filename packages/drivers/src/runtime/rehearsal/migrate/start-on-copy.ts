import type { RehearsalRequest, ReplayedStart, UnsavedFindings } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { MigrationDeps } from './deps.ts';

export interface StartOnCopy extends ReplayedStart, UnsavedFindings {
  readonly warnings: readonly string[];
  /** How long the program took to become healthy. */
  readonly programMs: number;
}

export const NO_START: StartOnCopy = { warnings: [], programMs: 0 };

/** Starts a build on a migrated copy. If the driver does not time the program, the whole call counts. */
export async function startOnCopy(
  deps: MigrationDeps,
  request: RehearsalRequest,
  signal: AbortSignal,
): Promise<Outcome<StartOnCopy>> {
  const beganMs = deps.clock.monotonicMs();
  const started = await deps.rehearse({ ...request, timed: true }, signal);
  if (!started.ok) return started;
  const whole = { warnings: [], programMs: deps.clock.monotonicMs() - beganMs };
  return ok(started.value === 'passed' ? whole : { ...whole, ...started.value });
}
