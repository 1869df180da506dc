import { readFileSync } from 'node:fs';
import { members } from '../../../system/linux/control-group.ts';
import { descendsFrom } from '../others.ts';

const SIGTERM_BIT = 1n << 14n;

const isOwnHelper = (pid: number): boolean =>
  /\/(?:port-relay|inner-relay|probe-server)\.[jt]s\b/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'));

/**
 * Whether a container's first process does not handle SIGTERM. The kernel then drops the signal, so a grace period
 * would be wasted. Outside a container the same signal would kill it at once.
 */
export function isDeaf(pid: number, group: string): boolean {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    if (!/^NSpid:.*\s1$/m.test(status)) return false;
    const others = members(group).filter((one) => one !== pid);
    const helpers = others.filter(isOwnHelper);
    // A probe command that happens to run needs no grace period either.
    if (!others.every((one) => helpers.some((helper) => descendsFrom(one, helper)))) return false;
    const masks = status.matchAll(/^Sig(?:Blk|Ign|Cgt):\s*(\w+)/gm);
    return [...masks].every(([, mask]) => (BigInt(`0x${mask}`) & SIGTERM_BIT) === 0n);
  } catch {
    return false;
  }
}
