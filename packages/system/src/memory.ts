import { readFileSync } from 'node:fs';
import { freemem, totalmem } from 'node:os';
import { join } from 'node:path';
import { ownGroup, parseHierarchies } from './linux/control-group.ts';

export interface AvailableMemory {
  /** What programs can still take without swapping. Caches that the kernel can drop count as available. */
  readonly availableBytes: number;
  readonly totalBytes: number;
}

/** Returns a file's text, or '' if it cannot be read. */
export type KernelFiles = (path: string) => string;

export const kernelFile: KernelFiles = (path) => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
};

/** The number after `key` in a file such as /proc/meminfo or `memory.stat`; 0 if it is absent. */
export const figureOf = (text: string, key: string): number =>
  Number(new RegExp(`^${key}:?\\s+(\\d+)`, 'm').exec(text)?.[1] ?? 0);

const VERSIONS = {
  unified: {
    limit: 'memory.max',
    used: 'memory.current',
    caches: ['active_file', 'inactive_file', 'slab_reclaimable'],
  },
  memory: {
    limit: 'memory.limit_in_bytes',
    used: 'memory.usage_in_bytes',
    caches: ['total_active_file', 'total_inactive_file'],
  },
} as const;

/**
 * The memory of the machine, or of a control group (version 1 or 2) around this process, whichever has less available.
 * Returns `null` if the system does not tell. Synchronous, since it reads only the kernel's memory.
 */
export function availableMemory(read: KernelFiles = kernelFile): AvailableMemory | null {
  const meminfo = read('/proc/meminfo');
  const machine =
    meminfo === ''
      ? { availableBytes: freemem(), totalBytes: totalmem() }
      : { availableBytes: figureOf(meminfo, 'MemAvailable') * 1024, totalBytes: figureOf(meminfo, 'MemTotal') * 1024 };
  if (machine.totalBytes === 0) return null;
  let least: AvailableMemory = machine;
  for (const { directory, files } of enclosingGroups(read)) {
    // Without a limit, version 2 says `max`, and version 1 a huge number.
    const totalBytes = Number.parseInt(read(join(directory, files.limit)), 10);
    if (!(totalBytes < machine.totalBytes)) continue;
    const figure = (file: string): number => Number(read(join(directory, file)));
    const [before, stat] = [figure(files.used), read(join(directory, 'memory.stat'))];
    // A fast writer grows the cache between two reads, and a deletion shrinks it. Neither must look like a shortage.
    const used = Math.min(before, figure(files.used));
    // Version 1 does not say how much of the kernel's memory is cache. Most of it is.
    const kernel = files === VERSIONS.memory ? figure('memory.kmem.usage_in_bytes') : 0;
    const cached = files.caches.reduce((sum, key) => sum + figureOf(stat, key), kernel);
    const availableBytes = Math.max(0, totalBytes - Math.max(0, used - cached));
    if (availableBytes < least.availableBytes) least = { availableBytes, totalBytes };
  }
  return least;
}

/** This process's memory group and its ancestors, the innermost first. */
function enclosingGroups(read: KernelFiles = kernelFile) {
  const hierarchies = parseHierarchies(read('/proc/self/mountinfo'));
  const hierarchy = ['memory', 'unified'].flatMap((name) => hierarchies.filter((each) => each.name === name))[0];
  if (hierarchy === undefined) return [];
  const files = hierarchy.name === 'memory' ? VERSIONS.memory : VERSIONS.unified;
  const names = (ownGroup(hierarchy, read('/proc/self/cgroup')) ?? '').split('/').filter(Boolean);
  return [...names, ''].map((_, up) => ({
    directory: join(hierarchy.mount, ...names.slice(0, names.length - up)),
    files,
  }));
}

/** How many processes the kernel has killed for lack of memory since the boot, also at a control group's limit. */
export const oomKills = (): number => figureOf(kernelFile('/proc/vmstat'), 'oom_kill');
