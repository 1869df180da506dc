import type { Environment } from '../edge/environment.ts';

const INTERVAL_MS = 2_000;

export interface StepLines {
  add(note: { readonly step: string; readonly text: string }): void;
  /** Ends the step, and drops the line that is waiting. */
  stop(): void;
}

/** Thins out a build's output for a pipe: each step's first line at once, then its newest line at intervals. */
export function stepLines(timers: Pick<Environment, 'after'>, print: StepLines['add']): StepLines {
  let newest = { step: '', text: '' };
  let cancel: (() => void) | null = null;
  const stop = (): void => {
    cancel?.();
    cancel = null;
    newest = { step: '', text: '' };
  };
  return {
    stop,
    add(note) {
      if (note.step !== newest.step) {
        stop();
        newest = note;
        return print(note);
      }
      if (note.text.trim() === '' || note.text === newest.text) return;
      newest = note;
      cancel ??= timers.after(INTERVAL_MS, () => {
        cancel = null;
        print(newest);
      });
    },
  };
}
