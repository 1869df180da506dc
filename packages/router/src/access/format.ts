import { dirname, join } from 'node:path';

/**
 * An access log has one tab-separated line for each request: wall-clock end time in milliseconds, client, method, host,
 * path, status, body bytes, and duration in microseconds. A further website's name follows as a ninth field. A line
 * with two fields counts dropped lines.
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
      /** Omitted for the route's first website. */
      readonly website?: string;
    }
  | { readonly atMs: number; readonly dropped: number };

/** Target names contain no dot, so this cannot collide with a target's log directory. */
export const accessDirectory = (routerLog: string): string => join(dirname(routerLog), 'router.access');

/** The current access log and the rotated one. */
export function accessFiles(directory: string, target: string): readonly [current: string, earlier: string] {
  const file = join(directory, `${target}.log`);
  return [file, `${file}.1`];
}

const REQUEST = /^(\d{13})\t([^\t]*)\t([^\t]*)\t([^\t]*)\t([^\t]*)\t(\d+)\t(\d+)\t(\d+)(?:\t([^\t]+))?$/;
const DROPPED = /^(\d{13})\tdropped (\d+)$/;

/** Returns `null` for a line that a full disk or a crash has truncated. */
export function parseAccessLine(line: string): AccessRecord | null {
  const match = REQUEST.exec(line);
  if (match === null) {
    const [, at, dropped] = DROPPED.exec(line) ?? [];
    return dropped === undefined ? null : { atMs: Number(at), dropped: Number(dropped) };
  }
  // Each deployment parses 50,000 lines, so the match is read by index, which creates no temporary array or object.
  const record = {
    atMs: Number(match[1]),
    client: match[2] ?? '',
    method: match[3] ?? '',
    host: match[4] ?? '',
    path: match[5] ?? '',
    status: Number(match[6]),
    bytes: Number(match[7]),
    durationMs: Number(match[8]) / 1_000,
  };
  return match[9] === undefined ? record : { ...record, website: match[9] };
}
