import type { ReleaseProgress } from '@idunn/release';

const NOTE_EVERY_MS = 1_000;
/**
 * The first message comes after this much waiting, and another whenever the wait has doubled. So a long wait takes few
 * lines.
 */
const FIRST_TEXT_MS = 5_000;

export type WaitCause = 'CPU' | 'its turn';

/**
 * Returns a function that takes the total wait so far, and reports it to the operator and to the engine. The engine
 * then extends its deadline.
 */
export function reportWaiting(name: string, progress: ReleaseProgress): (totalMs: number, cause: WaitCause) => void {
  let [reportedMs, nextTextMs] = [0, FIRST_TEXT_MS];
  return (totalMs, cause) => {
    const waitedMs = Math.floor(totalMs - reportedMs);
    if (waitedMs < NOTE_EVERY_MS) return;
    reportedMs += waitedMs;
    if (totalMs < nextTextMs) return progress({ step: 'busy', text: '', waitedMs });
    nextTextMs = 2 * totalMs;
    const seconds = Math.round(totalMs / 1_000);
    const text = `${name} waits for ${cause}. Its time limits are extended, so far by ${seconds} s.`;
    progress({ step: 'busy', text, waitedMs });
  };
}
