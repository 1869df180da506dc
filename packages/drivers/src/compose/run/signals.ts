// Tells whether a container's first process can hear its stop signal. The kernel drops one that PID 1 does not handle.
import { readdir, readFile } from 'node:fs/promises';
import { constants } from 'node:os';

/** The number of `rt_sigtimedwait`. While a thread waits in it, as in tini, its signals do not show as blocked. */
const SIGTIMEDWAIT = ({ x64: '128', arm64: '137' } as Readonly<Record<string, string>>)[process.arch];
/** How often a process is checked, because one check may catch a thread between two waits. */
const CHECKS = 3;

/** `null` for a signal that has no plain name or number. */
function signalNumber(name: string): number | null {
  const signals: Readonly<Record<string, number>> = constants.signals;
  return /^\d+$/.test(name) ? Number(name) : (signals[`SIG${name.toUpperCase().replace(/^SIG/, '')}`] ?? null);
}

/** Whether `/proc/PID/status` shows the signal as handled or blocked. Returns true for an unreadable status. Pure. */
export function expectsSignal(status: string, signal: number): boolean {
  const masks = ['SigCgt', 'SigBlk'].map((field) => new RegExp(`^${field}:\\s*([0-9a-f]+)$`, 'm').exec(status)?.[1]);
  return masks.some((mask) => mask === undefined || ((BigInt(`0x${mask}`) >> BigInt(signal - 1)) & 1n) === 1n);
}

/** Whether a process handles or blocks a signal. Returns true if that cannot be told. */
export async function hasHandler(pid: number, name: string): Promise<boolean> {
  const signal = signalNumber(name);
  return signal === null || expectsSignal(await readFile(`/proc/${pid}/status`, 'utf8').catch(() => ''), signal);
}

/** True only if it is certain that the signal has no effect. */
export async function isDeafTo(pid: number, name: string): Promise<boolean> {
  if (SIGTIMEDWAIT === undefined) return false;
  try {
    for (let check = 0; check < CHECKS; check++) {
      if (await hasHandler(pid, name)) return false;
      for (const thread of await readdir(`/proc/${pid}/task`)) {
        const [syscall] = (await readFile(`/proc/${pid}/task/${thread}/syscall`, 'utf8')).split(/\s/);
        if (syscall === SIGTIMEDWAIT || syscall === 'running') return false;
      }
    }
    return true;
  } catch {
    return false;
  }
}
