// Tells from /proc whether a container's first process would react to a stop signal.
import { readFileSync } from 'node:fs';
import { members } from '@idunn/system';
import { descendsFrom } from '../others.ts';

const SIGTERM = 15;

const handles = (status: string, signal: number, kinds: RegExp): boolean =>
  [...status.matchAll(kinds)].some(([, mask]) => ((BigInt(`0x${mask}`) >> BigInt(signal - 1)) & 1n) === 1n);

/**
 * Whether a process catches or blocks a signal, or waits for signals as tini does. The wait is checked separately,
 * because it unblocks the signal.
 */
export function hears(pid: number, signal: number): boolean {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return handles(status, signal, /^Sig(?:Blk|Cgt):\s*(\w+)/gm) || waitsForSignals(pid);
  } catch {
    return false;
  }
}

const waitsForSignals = (pid: number): boolean => readFileSync(`/proc/${pid}/wchan`, 'utf8').includes('sigtimedwait');

const isOwnHelper = (pid: number): boolean =>
  /\/(?:port-relay|inner-relay|probe-server)\.[jt]s\b/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'));

/**
 * Whether a container's first process does not handle SIGTERM. The kernel then drops the signal, so a grace period
 * would be wasted. Outside a container the same signal would kill it at once.
 */
export function isDeaf(pid: number, group: string, signal = SIGTERM): boolean {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    if (!/^NSpid:.*\s1$/m.test(status)) return false;
    const others = members(group).filter((one) => one !== pid);
    const helpers = others.filter(isOwnHelper);
    // A probe command that happens to run needs no grace period either.
    if (!others.every((one) => helpers.some((helper) => descendsFrom(one, helper)))) return false;
    return [signal, SIGTERM].every((one) => !handles(status, one, /^Sig(?:Blk|Ign|Cgt):\s*(\w+)/gm));
  } catch {
    return false;
  }
}
