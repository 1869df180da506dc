import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ManagerContract } from '@idunn/config';
import {
  absent,
  digestJson,
  type Evidence,
  isErrno,
  messageOf,
  pause,
  seen,
  type Timers,
  unknown,
} from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import { type Hierarchy, identify, members, ownGroup, type Standpoint, vital } from '@idunn/system';
import { readArgv, readStat } from '@idunn/system/linux/proc';
import { speaksForItself } from '../../activations/activation-directory.ts';
import type { ManagedProcess } from '../../supervisor/manager.ts';
import type { ProcessFiles } from '../process-files.ts';
import type { Ticket } from '../ticket.ts';

/** Polling for a wrapper to exec the program: the interval and the number of attempts. */
const LOOK_MS = 2;
const LOOKS = 2_500;

export interface IdentityContext {
  readonly from: Standpoint;
  readonly unified: Hierarchy | null;
  readonly timers: Timers;
}

/**
 * Reads from /proc the identity of a process that a manager started. Its `controlGroup` is `null` unless the process
 * has a group to itself.
 */
export async function identifyManaged(
  { pid, run, unit }: ManagedProcess,
  { ticket, files, contract: { driver } }: { ticket: Ticket; files: ProcessFiles; contract: ManagerContract },
  { from, unified, timers }: IdentityContext,
): Promise<Evidence<ProcessIdentity>> {
  const identity = identify(pid, null, from);
  if (identity.kind !== 'seen') return identity;
  try {
    for (let left = LOOKS; left > 0 && isWrapper(await readArgv(pid), ticket); left -= 1) {
      if (vital(identity.value, from).kind === 'absent') return absent;
      await pause(timers, LOOK_MS);
    }

    const controlGroup = unified === null ? null : exclusiveGroup(identity.value, unified);
    const inner = Number(/^NSpid:.*\s(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? pid);
    const alive = vital(identity.value, from);
    if (alive.kind !== 'seen') return alive;
    const reported = inner !== pid && speaksForItself(files) ? { inner } : {};
    return seen({ ...identity.value, controlGroup, manager: { driver, unit, run }, ...reported });
  } catch (error) {
    return isErrno(error, 'ENOENT', 'ESRCH') ? absent : unknown(messageOf(error));
  }
}

/** Detects a wrapper such as `setpriv … -- PROGRAM`. During an `exec`, argv is briefly empty. */
function isWrapper(words: readonly string[], { argv, gate }: Ticket): boolean {
  const launched = gate?.launcher.argv ?? argv;
  return words.length === 0 || words.some((_, at) => at > 0 && digestJson(words.slice(at)) === launched);
}

/**
 * The program's control group, or `null` if the group also has an older process, such as the manager. A stop kills the
 * whole group, so a shared group must not be used.
 */
function exclusiveGroup({ pid, startTime }: ProcessIdentity, unified: Hierarchy): string | null {
  const group = ownGroup(unified, readFileSync(`/proc/${pid}/cgroup`, 'utf8'));
  if (group === null || group === '/' || group.startsWith('/..')) return null;
  const inside = members(join(unified.mount, group));
  const ownStat = readStat(pid);
  const isOlder = (other: number): boolean => {
    const stat = readStat(other);
    return stat.kind === 'seen' && BigInt(stat.value.startTime) < BigInt(startTime);
  };
  const holdsParent = ownStat.kind === 'seen' && inside.includes(ownStat.value.parent);
  return inside.includes(pid) && !holdsParent && !inside.some(isOlder) ? group : null;
}
