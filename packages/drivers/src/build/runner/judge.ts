import type { PlannedStep } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { RunReport } from '@idunn/release';

export type KillReason = 'timed-out' | 'too-much-output' | 'withdrawn';

export interface Ended {
  readonly code: number | null;
  readonly by: NodeJS.Signals | null;
  /** Why the program could not be started. */
  readonly error: string | null;
}

export interface Finished extends Ended {
  readonly step: PlannedStep;
  readonly report: RunReport;
  readonly verdict: KillReason | null;
  /** A sentence with further details from the runner, such as a limit that was reached. */
  readonly note: string | null;
  /** True if a process of the step may still be alive. The step's output must not be sealed then. */
  readonly stuck: boolean;
  readonly log: string;
  readonly lastLines: readonly string[];
}

/** Whether an outcome of `judge` quotes the runner's note. */
export const quotesNote = (outcome: Outcome<RunReport>): boolean =>
  !outcome.ok && ['step-failed', 'step-not-ended'].includes(outcome.refusal.code);

/** Converts a step's end into an outcome. Pure. A failure includes the last lines of output (F7). */
export function judge({
  step,
  report,
  verdict,
  code,
  by,
  error,
  stuck,
  note,
  log,
  lastLines,
}: Finished): Outcome<RunReport> {
  const detail = { step: step.id, exit: code, signal: by, lastLines, log };
  const also = note === null ? '' : ` ${note}`;
  if (stuck) {
    const reason = `Processes of step ${step.id} were killed, but their exit is unconfirmed.${also}`;
    return refused(refusal('step-not-ended', reason, { detail }));
  }
  switch (verdict) {
    case 'withdrawn':
      return refused(refusal('work-aborted', `Step ${step.id} was withdrawn.`, { detail }));
    case 'timed-out':
      return refused(refusal('step-timed-out', `Step ${step.id} did not end within ${step.timeoutMs} ms.`, { detail }));
    case 'too-much-output':
      return refused(
        refusal('step-output-limit', `Step ${step.id} wrote more than ${step.outputLimitBytes} bytes.`, { detail }),
      );
    case null:
      break;
  }
  if (error !== null)
    return refused(refusal('step-not-started', `Step ${step.id} could not be started: ${error}.`, { detail }));
  if (code === 0) return ok(report);
  const how = by === null ? `exit status ${code}` : `signal ${by}`;
  return refused(refusal('step-failed', `Step ${step.id} ended with ${how}.${also}`, { detail }));
}
