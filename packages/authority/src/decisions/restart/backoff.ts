import type { Plan } from '@idunn/config';

/** The defaults stay out of the plan, so that a binding without these settings keeps its plan's digest. */
const IMMEDIATE_RESTARTS = 2;
const BACKOFF_MS = 5_000;
const MAX_BACKOFF_MS = 300_000;
/** A run of this length resets the back-off. */
export const LONG_RUN_MS = 600_000;

type Settings = Plan['continuity'];

/** How many restarts in a row begin without a delay. */
export const immediateRestarts = (settings: Settings): number => settings.immediateRestarts ?? IMMEDIATE_RESTARTS;

/** The delay before the next restart, after `streak` restarts that did not last. It doubles up to a limit (F29). */
export function restartDelayMs(settings: Settings, streak: number): number {
  const { backoffMs = BACKOFF_MS, maxBackoffMs = Math.max(backoffMs, MAX_BACKOFF_MS) } = settings;
  const delayed = streak - immediateRestarts(settings);
  return delayed < 0 ? 0 : Math.min(backoffMs * 2 ** delayed, maxBackoffMs);
}
