import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ResourceLimits } from '@idunn/config';
import { isErrno, type Refusal, refusal } from '@idunn/kernel';
import { ownGroup, parseHierarchies } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';

const CONTROLLED = [
  { limit: 'memoryBytes', controller: 'memory', file: 'memory.max' },
  { limit: 'processes', controller: 'pids', file: 'pids.max' },
  { limit: 'cpuMillis', controller: 'cpu', file: 'cpu.max' },
] as const;

/**
 * Checks a newly started unit against /proc; `null` if it matches or its process has exited. systemd silently ignores a
 * missing controller, and a global drop-in can change the user (I4).
 */
export function faultOfProcess(pid: number, unit: string, runs: RunsAs, limits: ResourceLimits): Refusal | null {
  try {
    const groups = readFileSync(`/proc/${pid}/cgroup`, 'utf8');
    const unenforced = findUnenforcedLimit(groups, unit, limits);
    // If the first mount has the same id as that of pid 1, the two processes share a mount namespace.
    const firstMountIds = [pid, 1].map(
      (processId) => readFileSync(`/proc/${processId}/mountinfo`, 'utf8').split(' ', 1)[0],
    );
    // Read the status last: if the process exited meanwhile, the reads above are invalid and are ignored.
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    if (!/^VmSize:/m.test(status)) return null;
    if (unenforced !== null) {
      return refusal('limit-not-enforceable', `systemd has no control group controller for the limit ${unenforced}.`);
    }
    const wrong = firstMountIds[0] === firstMountIds[1] ? 'has no mount namespace of its own' : wrongUser(status, runs);
    return wrong === null ? null : refusal('unit-not-started', `The process of ${unit} ${wrong}.`);
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ESRCH', 'EINVAL')) return null;
    throw error;
  }
}

/** Checks the user and groups in the text of `/proc/PID/status`. Pure. */
export function wrongUser(status: string, { uid, gid, stateGid }: RunsAs): string | null {
  const numbers = (field: string): number[] =>
    (new RegExp(`^${field}:(.*)$`, 'm').exec(status)?.[1]?.match(/\d+/g) ?? []).map(Number);
  const [uids, gids] = [numbers('Uid'), numbers('Gid')];
  if (uids.some((id) => id !== uid) || gids.some((id) => id !== gid)) {
    return `runs as ${uids[0]}:${gids[0]}, not ${uid}:${gid}`;
  }
  if (stateGid !== null && ![gid, ...numbers('Groups')].includes(stateGid)) return `lacks the state group ${stateGid}`;
  return numbers('NoNewPrivs')[0] === 1 ? null : 'may gain privileges';
}

function findUnenforcedLimit(groups: string, unit: string, limits: ResourceLimits): string | null {
  const hierarchies = parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8'));
  const isEnforced = ({ controller, file }: (typeof CONTROLLED)[number]): boolean =>
    hierarchies.some((hierarchy) => {
      const group = ownGroup(hierarchy, groups) ?? '';
      if (basename(group) !== unit) return false;
      return hierarchy.name === controller || existsSync(join(hierarchy.mount, group, file));
    });
  return CONTROLLED.find((entry) => (limits[entry.limit] ?? null) !== null && !isEnforced(entry))?.limit ?? null;
}
