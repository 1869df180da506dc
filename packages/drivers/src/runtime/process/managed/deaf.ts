import { readFileSync } from 'node:fs';
import { members } from '../../../system/linux/control-group.ts';

const SIGTERM_BIT = 1n << 14n;

const isOwnHelper = (pid: number): boolean =>
  /\/(?:port-relay|probe-server)\.[jt]s\b/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'));

/**
 * Whether a container's first process does not handle SIGTERM. The kernel then drops the signal, so a grace period
 * would be wasted. Outside a container the same signal would kill it at once.
 */
export function isDeaf(pid: number, group: string): boolean {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    if (!/^NSpid:.*\s1$/m.test(status) || members(group).some((one) => one !== pid && !isOwnHelper(one))) return false;
    const masks = status.matchAll(/^Sig(?:Blk|Ign|Cgt):\s*(\w+)/gm);
    return [...masks].every(([, mask]) => (BigInt(`0x${mask}`) & SIGTERM_BIT) === 0n);
  } catch {
    return false;
  }
}
