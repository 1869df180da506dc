import type { Timers } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import { redactorFor, redactText } from '../../activations/log-file.ts';
import { readResult } from './result.ts';

/** The time between reports. Most programs are healthy before the first, so their refused connections are not shown. */
const EVERY_MS = 3_000;

/**
 * Tells the operator what the health check answers while a rehearsal lasts. The rehearser keeps that beside its
 * result. Returns the function that ends the reports.
 */
export function reportProbes(
  files: { readonly result: string; readonly secrets: string },
  timers: Timers,
  progress: ReleaseProgress | undefined,
): () => void {
  let isOver = progress === undefined;
  let told: string | undefined;
  const look = async (): Promise<void> => {
    const said = (await readResult(`${files.result}.so-far`))?.said;
    if (said === undefined || said === told) return;
    const text = redactText(await redactorFor(files.secrets), said);
    // After the end the secrets may be deleted, and the text is then not redacted.
    if (!isOver) progress?.({ step: 'health check', text });
    told = said;
  };
  const later = (): (() => void) =>
    timers.after(EVERY_MS, () => {
      // A report is only for display, and the verdict names the last answer anyway.
      look().catch(() => undefined);
      cancel = later();
    });
  let cancel = later();
  return () => {
    isOver = true;
    cancel();
  };
}
