// Repeats a step of a move while a machine does not answer.
import { type Clock, type Outcome, pause, type Timers } from '@idunn/kernel';

const RETRY_MS = 1_000;
/** An attempt that has worked for this long shows that the earlier silence had ended. */
const WORKED_MS = 10_000;

export interface SilenceWait {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly signal: AbortSignal;
  readonly limitMs: number;
  /** Whether the limit applies to each silence. Otherwise it counts from the first one. */
  readonly isForEachSilence: boolean;
  /** Whether both machines are attached now. */
  readonly areAttached: () => boolean;
  /** Whether a machine will never answer again. */
  readonly isGone: () => boolean;
  readonly onSilence: (reason: string) => void;
}

/** Returns the first outcome that is no silence, or the silence once it has lasted too long. */
export async function outlastSilence<T>(attempt: () => Promise<Outcome<T>>, wait: SilenceWait): Promise<Outcome<T>> {
  const { clock, timers, signal, limitMs } = wait;
  let silentSinceMs: number | undefined;
  for (;;) {
    signal.throwIfAborted();
    const [beganMs, wereAttached] = [clock.monotonicMs(), wait.areAttached()];
    const outcome = await attempt();
    if (outcome.ok || outcome.refusal.code !== 'agent-silent' || wait.isGone()) return outcome;
    const nowMs = clock.monotonicMs();
    const isNewSilence = wait.isForEachSilence && wereAttached && nowMs - beganMs >= WORKED_MS;
    if (silentSinceMs === undefined || isNewSilence) silentSinceMs = nowMs;
    if (nowMs - silentSinceMs >= limitMs) return outcome;
    wait.onSilence(outcome.refusal.reason);
    await pause(timers, RETRY_MS, signal);
  }
}
