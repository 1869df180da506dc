/** While anything waits for another machine, the engine pings that machine at this interval. */
export const ROUND_TRIP_EVERY_MS = 500;
/** A round trip that takes longer counts as silence. After a slow round trip, the next may take twice as long. */
export const LATE_MS = 1_000;
/** How long a lost connection can go unnoticed. Every deadline on another machine is extended by this much. */
export const UNNOTICED_MS = ROUND_TRIP_EVERY_MS + LATE_MS;

/** How many new sessions may restart a phase's deadline. Without a limit, a flapping link would keep the phase open. */
const RENEWALS_LIMIT = 3;

/** A silence that has ended. `isNew`: the agent reconnected in a new session, so its work may have restarted. */
export interface PastSilence {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly isNew: boolean;
}

/** What the engine knows of another machine. Times are on the daemon's monotonic clock. */
export interface MachineEvidence {
  readonly name: string;
  readonly isCluster?: true;
  /** Why the link to the machine is down, if the reason is known. */
  readonly because?: string | undefined;
  /** `late`: the agent counts as attached, but a call went unanswered. `invited`: no agent has joined. */
  readonly standing: 'attached' | 'late' | 'silent' | 'invited' | 'removed' | 'destroyed';
  /** When the machine entered its current `standing`. */
  readonly sinceMs: number;
  /** The boot id and attach time of the agent's latest session. `null` and 0 before the first session. */
  readonly bootId: string | null;
  readonly attachedAtMs: number;
  /** Oldest first. */
  readonly silences: readonly PastSilence[];
}

/**
 * The effective start of a time limit that began at `startMs`. The limit is paused while the machine is silent (I10).
 */
export function countedFromMs({ silences }: MachineEvidence, startMs: number): number {
  let countedMs = startMs;
  let renewals = 0;
  for (const { fromMs, untilMs, isNew } of silences) {
    if (untilMs <= startMs) continue;
    if (isNew) renewals += 1;
    countedMs = isNew && renewals <= RENEWALS_LIMIT ? untilMs : countedMs + untilMs - Math.max(fromMs, startMs);
  }
  return countedMs;
}
