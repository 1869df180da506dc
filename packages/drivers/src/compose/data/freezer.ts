// Freezes containers through their control groups. `docker pause` is only the fallback, because it pauses them one at a
// time, and leaves each "unhealthy" until its next health check.
import { constants, existsSync, lstatSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hasTreeStopped, setTreeFrozen, treeOf } from './process-tree.ts';

const CGROUPS = '/sys/fs/cgroup';
const [V1_SWITCH, V2_SWITCH] = ['freezer.state', 'cgroup.freeze'];

export interface Freezable {
  readonly id: string;
  readonly service: string;
  readonly pid: number;
  /** The file that freezes the container's control group; `null` if this process cannot see one. */
  readonly control: string | null;
  /** It is no container, but the program of an added server. */
  readonly isProgram?: true;
}

/**
 * The files that may freeze a container, from the `/proc/PID/cgroup` of its first process. Only a group that is named
 * after the container counts, so that no other process is ever frozen.
 */
export function controlsIn(memberships: string, id: string): readonly string[] {
  return memberships.split('\n').flatMap((line) => {
    const [, controllers, path = ''] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    const names = path.split('/');
    const own = names.slice(0, names.findIndex((name) => name.includes(id)) + 1);
    if (own.length === 0 || own.includes('..')) return [];
    if (controllers === '') return [join(CGROUPS, ...own, V2_SWITCH)];
    return controllers === 'freezer' ? [join(CGROUPS, 'freezer', ...own, V1_SWITCH)] : [];
  });
}

export const controlOf = (pid: number, id: string): string | null =>
  controlsIn(readOrEmpty(`/proc/${pid}/cgroup`), id).find(existsSync) ?? null;

/**
 * Freezes or thaws a container. Returns false if that may have failed. A container that has ended counts as a success.
 */
export async function setFrozen(socket: string, one: Freezable, isFrozen: boolean): Promise<boolean> {
  const { id, control } = one;
  if (one.isProgram) return setTreeFrozen(one.pid, isFrozen);
  if (control === null) {
    const { call, textOf } = await import('../../runtime/containers/http.ts');
    const path = `/containers/${id}/${isFrozen ? 'pause' : 'unpause'}`;
    return (await call(socket, { method: 'POST', path, allow: isFrozen ? [404, 409] : [404, 409, 500] }, textOf)).ok;
  }
  const [on, off] = control.endsWith(V1_SWITCH) ? ['FROZEN', 'THAWED'] : ['1', '0'];
  try {
    writeFileSync(control, isFrozen ? on : off, { flag: 'r+' });
    return true;
  } catch {
    return !existsSync(control);
  }
}

/** Whether a container's freeze is complete. A process in the middle of a system call may take a moment to stop. */
export function hasStopped({ control, pid, isProgram }: Freezable): boolean {
  if (isProgram) return hasTreeStopped(pid);
  if (control === null || !existsSync(control)) return true;
  if (control.endsWith(V1_SWITCH)) return readOrEmpty(control).trim() === 'FROZEN';
  return readOrEmpty(join(dirname(control), 'cgroup.events')).includes('frozen 1');
}

export const thawAll = async (socket: string, containers: readonly Freezable[]): Promise<boolean> =>
  (await Promise.all(containers.map((one) => setFrozen(socket, one, false)))).every(Boolean);

/** Every process of a container, or only its first if its control group cannot be seen. */
export function processesOf({ pid, control, isProgram }: Freezable): readonly number[] {
  if (isProgram) return treeOf(pid);
  if (control === null) return [pid];
  try {
    const files = readdirSync(dirname(control), { recursive: true, encoding: 'utf8' });
    const lists = files.filter((file) => file.endsWith('cgroup.procs')).map((file) => join(dirname(control), file));
    return lists.flatMap((list) => readOrEmpty(list).split('\n').filter(Boolean).map(Number));
  } catch {
    return [pid];
  }
}

/**
 * The inodes that `/proc/PID/maps` shows as shared and writable. Device numbers are ignored, because on Btrfs they
 * differ from those of `stat`.
 */
export const writableInodesIn = (maps: string): readonly number[] =>
  [...maps.matchAll(/^\S+ .w.s \S+ \S+ (\d+) /gm)].map(([, inode]) => Number(inode));

export const mappedInodes = (containers: readonly Freezable[]): ReadonlySet<number> =>
  new Set(containers.flatMap(processesOf).flatMap((pid) => writableInodesIn(readOrEmpty(`/proc/${pid}/maps`))));

/** The inodes of the files that the containers have open for writing. A descriptor's link has that as its mode. */
export function inodesOpenForWriting(containers: readonly Freezable[]): ReadonlySet<number> {
  const inodes = new Set<number>();
  for (const pid of containers.flatMap(processesOf))
    for (const descriptor of orNull(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
      const link = `/proc/${pid}/fd/${descriptor}`;
      const status = orNull(() => ((lstatSync(link).mode & constants.S_IWUSR) === 0 ? null : statSync(link)));
      if (status?.isFile() === true) inodes.add(status.ino);
    }
  return inodes;
}

/** Reads from the kernel, or returns `null`, because a process or a control group may end at any time. */
function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

const readOrEmpty = (file: string): string => orNull(() => readFileSync(file, 'latin1')) ?? '';
