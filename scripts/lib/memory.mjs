// @ts-check
import { existsSync, readFileSync } from 'node:fs';

const MIB = 1024 * 1024;
/** The peak of the build, 620 MiB with npm, and a margin. docs/guides/installing.md gives the same figure. */
export const BUILD_NEEDS_MIB = 800;

/** @typedef {(path: string) => string} Read Returns '' for a missing file. */

/** @type {Read} */
const readIfThere = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/** Throws with the way out if the kernel would probably kill the build, or a service beside it. */
export function requireBuildMemory(read = readIfThere) {
  const freeMiB = Math.floor(freeBytes(read) / MIB);
  if (freeMiB >= BUILD_NEEDS_MIB || process.env['IDUNN_BUILD_ANYWAY'] === '1') return;
  throw new Error(`Building Idunn takes ${BUILD_NEEDS_MIB} MiB, and only ${freeMiB} MiB of memory and swap are free.
A server need not build it. On a larger machine, run npm run archive in a clone of Idunn.
Copy the archive, its checksum and install.sh here, and run: sh install.sh
To try the build anyway, set IDUNN_BUILD_ANYWAY=1.`);
}

/**
 * The memory and swap that a new process can get, within the limits of its control group and all above it. Unlike
 * `process.availableMemory()`, it counts swap and cached files as free. Infinite where there is no /proc.
 *
 * @param {Read} read
 */
export function freeBytes(read) {
  const meminfo = read('/proc/meminfo');
  let memory = (field(meminfo, 'MemAvailable:') ?? Infinity) * 1024;
  let swap = (field(meminfo, 'SwapFree:') ?? 0) * 1024;
  let both = Infinity;
  for (const group of controlGroups(read('/proc/self/cgroup'))) {
    const stat = read(`${group}/memory.stat`);
    const cached = ['active_file', 'inactive_file']
      .map((name) => field(stat, `total_${name}`) ?? field(stat, name) ?? 0)
      .reduce((sum, bytes) => sum + bytes);
    /** @type {(limit: string, usage: string) => number} */
    const room = (limit, usage) =>
      (field(read(`${group}/memory.${limit}`), '') ?? Infinity) - Number(read(`${group}/memory.${usage}`));
    memory = Math.min(memory, room('max', 'current') + cached, room('limit_in_bytes', 'usage_in_bytes') + cached);
    swap = Math.min(swap, Math.max(0, room('swap.max', 'swap.current')));
    both = Math.min(both, room('memsw.limit_in_bytes', 'memsw.usage_in_bytes') + cached);
  }
  return Math.max(0, Math.min(memory + swap, both));
}

/** @type {(text: string, name: string) => number | undefined} The number on the line that begins with `name`. */
function field(text, name) {
  const digits = new RegExp(`^${name} *(\\d+)`, 'm').exec(text)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** @param {string} membership Returns the directories of this process's group and its ancestors, in version 1 or 2. */
function controlGroups(membership) {
  const first = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m.exec(membership)?.[1];
  const path = first ?? /^0::(.*)$/m.exec(membership)?.[1] ?? '';
  const parts = [first === undefined ? '/sys/fs/cgroup' : '/sys/fs/cgroup/memory', ...path.split('/').filter(Boolean)];
  return parts.map((_, index) => parts.slice(0, index + 1).join('/'));
}
