// Measures a long copy inside a helper program. `runProgram` passes the lines on to whoever waits for the copy.
import { writeSync } from 'node:fs';
import { systemClock } from '../system/clock.ts';

/** Begins each line of progress on the program's standard error. */
export const PROGRESS_MARK = '\u001eprogress ';
/** `runProgram` sets this variable if somebody listens. */
export const PROGRESS_VARIABLE = 'IDUNN_COPY_PROGRESS';

/** The time between two lines, and before the first. So a short copy prints nothing. */
const INTERVAL_MS = 1_000;

/** Counts further bytes as done. */
export type CopyMeter = (bytes: number) => void;

interface MeterPorts {
  readonly nowMs: () => number;
  readonly print: (text: string) => void;
}

/** A size for a sentence. */
export function sizeText(bytes: number): string {
  if (bytes >= 1_024 ** 3) return `${(bytes / 1_024 ** 3).toFixed(1)} GiB`;
  return `${Math.ceil(bytes / 1_024 ** 2)} MiB`;
}

function spanText(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  if (seconds < 90) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 90 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/** The time left follows from the average speed so far. Without a total, or beyond it, only the amount is known. */
export function progressText(doneBytes: number, totalBytes: number | null, tookMs: number): string {
  if (totalBytes === null || doneBytes > totalBytes) return `${sizeText(doneBytes)} so far`;
  const leftMs = (tookMs * (totalBytes - doneBytes)) / doneBytes;
  return `${Math.floor((100 * doneBytes) / totalBytes)} % of ${sizeText(totalBytes)}, about ${spanText(leftMs)} left`;
}

export function meterWith({ nowMs, print }: MeterPorts, work: string, totalBytes: number | null): CopyMeter {
  const startedMs = nowMs();
  let [doneBytes, printedMs] = [0, startedMs];
  return (bytes) => {
    doneBytes += bytes;
    const atMs = nowMs();
    if (doneBytes === 0 || atMs - printedMs < INTERVAL_MS) return;
    printedMs = atMs;
    print(`${work}, ${progressText(doneBytes, totalBytes, atMs - startedMs)}`);
  };
}

function printLine(text: string): void {
  try {
    writeSync(2, `${PROGRESS_MARK}${text}\n`);
  } catch {
    // A copy must not fail because its listener is slow or gone.
  }
}

/**
 * Starts to measure one pass over the data. `work` says what it does, such as "packing the backup". `totalBytes` may be
 * costly, and is called only if somebody listens.
 */
export function copyMeter(work: string, totalBytes: () => number | null): CopyMeter {
  if (process.env[PROGRESS_VARIABLE] === undefined) return () => {};
  const clock = systemClock();
  return meterWith({ nowMs: () => clock.monotonicMs(), print: printLine }, work, totalBytes());
}
