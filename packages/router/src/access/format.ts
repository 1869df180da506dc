import { dirname, join } from 'node:path';

/**
 * An access log has one tab-separated line for each request: wall-clock end time in milliseconds, client, method, host,
 * path, status, body bytes, and duration in microseconds. A line with two fields counts dropped lines.
 */
export type AccessRecord =
  | {
      readonly atMs: number;
      readonly client: string;
      readonly method: string;
      readonly host: string;
      readonly path: string;
      readonly status: number;
      readonly bytes: number;
      readonly durationMs: number;
    }
  | { readonly atMs: number; readonly dropped: number };

/** Target names contain no dot, so this cannot collide with a target's log directory. */
export const accessDirectory = (routerLog: string): string => join(dirname(routerLog), 'router.access');

/** The current access log and the rotated one. */
export function accessFiles(directory: string, target: string): readonly [current: string, earlier: string] {
  const file = join(directory, `${target}.log`);
  return [file, `${file}.1`];
}

/** Returns `null` for a line that a full disk or a crash has truncated. */
export function parseAccessLine(line: string): AccessRecord | null {
  const [, lostAt, dropped] = /^(\d{13})\tdropped (\d+)$/.exec(line) ?? [];
  if (dropped !== undefined) return { atMs: Number(lostAt), dropped: Number(dropped) };
  if (!/^\d{13}(?:\t[^\t]*){4}(?:\t\d+){3}$/.test(line)) return null;
  const [at, client = '', method = '', host = '', path = '', status, bytes, took] = line.split('\t');
  const numbers = { status: Number(status), bytes: Number(bytes), durationMs: Number(took) / 1_000 };
  return { atMs: Number(at), client, method, host, path, ...numbers };
}
