// Catches a copy in the act, and then fills the disk or kills the daemon.
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../../tests/e2e/lib/until.ts';
import { copiers, idle, openFiles, procFile } from './processes.ts';
import type { Site } from './site.ts';

export const FAULTS = ['a full disk', 'a killed daemon'] as const;
export type Fault = (typeof FAULTS)[number];

const LOOK_AGAIN_MS = 2;
/** The disk stays full until the work has ended, or for this long if it waits for room. */
const FULL_MS = 15_000;

/** What `ps` and `lsof` show of a process that copies. */
export interface Seen {
  /** Its words and its environment. */
  readonly command: string;
  readonly files: readonly string[];
}

export interface Struck {
  /** The copy was under way when the fault came. */
  readonly isHit: boolean;
  /** Visitors were served before the disk had room again, or before the next daemon had started. */
  readonly hasServed: boolean;
}

/** Runs `work` to its end, and lets the fault strike once a process is seen at the copy. */
export type Strike = (work: Promise<unknown>) => Promise<void>;

export async function strike(
  site: Site,
  fault: Fault,
  isCopy: (seen: Seen) => boolean,
  work: Promise<unknown>,
): Promise<Struck> {
  let hasEnded = false;
  const ended = work.catch(() => {}).then(() => (hasEnded = true));
  const version = await site.project.fleet.client.version();
  const daemon = version.ok ? version.value.pid : assert.fail('the daemon does not answer');
  let copier: number | undefined;
  await until(() => (copier = stopCopier(isCopy)) !== undefined || hasEnded, Boolean, {
    againMs: LOOK_AGAIN_MS,
    limitMs: 300_000,
  });
  if (copier === undefined) return { isHit: false, hasServed: false };
  const hasServed = await (fault === 'a full disk' ? fillDisk(site, copier, ended) : killDaemon(site, copier, daemon));
  return { isHit: true, hasServed };
}

/** The process stands still until the fault is in place, so that even a short copy meets it. */
function stopCopier(isCopy: (seen: Seen) => boolean): number | undefined {
  return copiers().find(
    ({ pid, command }) =>
      isCopy({ command: command + procFile(pid, 'environ'), files: openFiles(pid) }) && signal(pid, 'SIGSTOP'),
  )?.pid;
}

/** Returns `false` if the process has ended. */
function signal(pid: number, name: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, name);
  } catch {
    return false;
  }
}

async function fillDisk({ disk, clients }: Site, copier: number, ended: Promise<unknown>): Promise<boolean> {
  const makeRoom = disk.fill();
  try {
    signal(copier, 'SIGCONT');
    await Promise.race([ended.then(idle), pause(FULL_MS, null, { ref: false })]);
    return await clients.isServed(3_000);
  } finally {
    makeRoom();
  }
}

async function killDaemon({ project, clients }: Site, copier: number, daemon: number): Promise<boolean> {
  process.kill(daemon, 'SIGKILL');
  signal(copier, 'SIGCONT');
  const hasServed = await clients.isServed(3_000);
  await project.fleet.daemon();
  return hasServed;
}
