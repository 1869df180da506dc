import { join } from 'node:path';
import { destination, type Logger, pino } from 'pino';

/** Maximum buffered size of log lines that could not be written. Later lines are dropped. */
const UNWRITTEN_LIMIT_BYTES = 262_144;

/**
 * The daemon's own log, a file in the log directory. A full disk only loses log lines: failed writes are retried with
 * the next line, and no service depends on the log (I9).
 */
export function fileLog(logs: string): Logger {
  const file = destination({
    dest: join(logs, 'daemon.log'),
    append: true,
    mode: 0o600,
    sync: true,
    maxLength: UNWRITTEN_LIMIT_BYTES,
  });
  file.on('error', () => undefined);
  return pino({ base: { pid: process.pid } }, file);
}
