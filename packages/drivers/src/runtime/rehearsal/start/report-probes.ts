import type { Timers } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import { redactorFor, redactText } from '../../activations/log-file.ts';
import { readResult } from './result.ts';

/** The time between reports. Most programs are healthy before the first, so their refused connections are not shown. */
const EVERY_MS = 3_000;

/**
 * Tells the operator what the health check answers during a rehearsal. The rehearser writes the latest answer beside
 * its result file. Returns the function that ends the reports.
 */
export function reportProbes(
  files: { readonly result: string; readonly secrets: string },
  timers: Timers,
  progress: ReleaseProgress | undefined,
): () => void {
  let isOver = progress === undefined;
  let lastReported: string | undefined;
  const reportIfChanged = async (): Promise<void> => {
    const answer = (await readResult(`${files.result}.so-far`))?.said;
    if (answer === undefined || answer === lastReported) return;
    const text = redactText(await redactorFor(files.secrets), answer);
    // Report nothing after the end: the secrets may have been deleted, so the text may not be redacted.
    if (!isOver) progress?.({ step: 'health check', text });
    lastReported = answer;
  };
  const scheduleNext = (): (() => void) =>
    timers.after(EVERY_MS, () => {
      // A report is only for display, and the verdict names the last answer anyway.
      reportIfChanged().catch(() => undefined);
      cancel = scheduleNext();
    });
  let cancel = scheduleNext();
  return () => {
    isOver = true;
    cancel();
  };
}
