import { readFileSync } from 'node:fs';
import { members } from '../../../system/linux/control-group.ts';
import { PORT_RELAY } from '../gate/launcher-birth.ts';

const SIGTERM_BIT = 1n << 14n;

const isPortRelay = (pid: number): boolean =>
  readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').includes(PORT_RELAY);

/**
 * Whether a container's first process does not handle SIGTERM. The kernel then drops the signal, so a grace period
 * would be wasted. Outside a container the same signal would kill it at once.
 */
export function isDeaf(pid: number, group: string): boolean {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    if (!/^NSpid:.*\s1$/m.test(status) || members(group).some((one) => one !== pid && !isPortRelay(one))) return false;
    const masks = status.matchAll(/^Sig(?:Blk|Ign|Cgt):\s*(\w+)/gm);
    return [...masks].every(([, mask]) => (BigInt(`0x${mask}`) & SIGTERM_BIT) === 0n);
  } catch {
    return false;
  }
}
