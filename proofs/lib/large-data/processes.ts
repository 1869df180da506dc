// Idunn's processes, as `ps` shows them. The Docker host has a pid namespace of its own, so no other fleet's are seen.
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { until } from '../../../tests/e2e/lib/until.ts';

/** A container's Node has this path, and is not Idunn's. */
const NODE_OF_IMAGE = '/usr/local/bin/node';
const COPYING = /\/(?:data-copier|archiver)\.[jt]s |^\S*restic /;
/** One copy's programs follow each other more closely than this. */
const IDLE_MS = 600;

export interface Process {
  readonly pid: number;
  readonly program: 'node' | 'restic';
  /** Its words, with a space after each. */
  readonly command: string;
}

/** Returns `otherwise` for a process that has ended meanwhile. */
function ifAlive<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}

export const procFile = (pid: number, name: string): string =>
  ifAlive(() => readFileSync(`/proc/${pid}/${name}`, 'utf8').replaceAll('\0', ' '), '');

export const openFiles = (pid: number): string[] =>
  ifAlive(() => readdirSync(`/proc/${pid}/fd`), []).map((fd) =>
    ifAlive(() => readlinkSync(`/proc/${pid}/fd/${fd}`), ''),
  );

/** The daemon, the router, their helpers, a running command, and restic. */
export function idunnProcesses(): Process[] {
  const pids = readdirSync('/proc').map(Number);
  return pids.flatMap((pid) => {
    if (Number.isNaN(pid) || pid === process.pid) return [];
    const path = ifAlive(() => readlinkSync(`/proc/${pid}/exe`), '');
    const program = basename(path);
    const isIdunns = program === 'restic' || (program === 'node' && path !== NODE_OF_IMAGE);
    return isIdunns ? [{ pid, program, command: procFile(pid, 'cmdline') }] : [];
  });
}

/** Those that copy, pack, unpack or upload data. */
export const copiers = (): Process[] => idunnProcesses().filter(({ command }) => COPYING.test(command));

/** Waits until no copy runs in the background. */
export async function idle(): Promise<void> {
  let busyMs = performance.now();
  const idleMs = (): number => {
    if (copiers().length > 0) busyMs = performance.now();
    return performance.now() - busyMs;
  };
  await until(idleMs, (ms) => ms >= IDLE_MS, { againMs: 50, limitMs: 600_000 });
}
