import type { Clock } from '@idunn/kernel';
import { boundedLog, type EventLogFile } from '@idunn/kernel/helper';
import { LIMITS } from './limits.ts';

export type Log = EventLogFile;

/** An error's kind and stack, without its message, which may quote data from a client or a service (F30). */
export function whereOf(error: unknown): string {
  if (!(error instanceof Error)) return typeof error;
  const places = (error.stack ?? '').split('\n').filter((line) => line.startsWith('    at '));
  return [(error as NodeJS.ErrnoException).code ?? error.name, ...places.map((place) => place.trim())].join(' ');
}

export const fileLog = (path: string, maxBytes: number, clock: Clock): Log =>
  boundedLog(path, { maxBytes, linesPerSecond: LIMITS.logLinesPerSecond }, clock);
