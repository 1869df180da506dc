import { closeSync, openSync, renameSync, statSync, writeSync } from 'node:fs';
import type { Clock } from '../clock.ts';

export interface EventLogFile {
  /** One line: an event in kebab-case and its facts. Never a secret, a header or a body of a request (F30). */
  write(event: string, facts?: Readonly<Record<string, string | number | boolean | null>>): void;
}

interface LogBounds {
  readonly maxBytes: number;
  readonly linesPerSecond: number;
}

/**
 * JSON lines in one file of at most `maxBytes`, with one file before it (`.1`); lines above the rate limit are dropped
 * and counted.
 */
export function boundedLog(path: string, { maxBytes, linesPerSecond }: LogBounds, clock: Clock): EventLogFile {
  let file = openSync(path, 'a', 0o600);
  let size = statSync(path).size;
  let second = 0;
  let lines = 0;
  let suppressed = 0;

  const put = (record: object): void => {
    const line = `${JSON.stringify(record)}\n`;
    if (size + line.length > maxBytes) {
      renameSync(path, `${path}.1`);
      const next = openSync(path, 'a', 0o600);
      closeSync(file); // Only now: the number of a closed file may become a socket's.
      file = next;
      size = 0;
    }
    size += writeSync(file, line);
  };

  return {
    write(event, facts = {}) {
      const now = clock.wallMs();
      if (Math.floor(now / 1_000) !== second) {
        second = Math.floor(now / 1_000);
        lines = 0;
      }
      if (++lines > linesPerSecond) {
        suppressed++;
        return;
      }
      try {
        put({ at: new Date(now).toISOString(), event, ...facts, ...(suppressed === 0 ? {} : { suppressed }) });
        suppressed = 0;
      } catch {
        // Ignore a failure to write the log.
      }
    },
  };
}
