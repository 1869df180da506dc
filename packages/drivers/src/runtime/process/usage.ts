import { join } from 'node:path';
import type { ProcessIdentity } from '@idunn/readiness';
import { figureOf, type KernelFiles, kernelFile, members, parseHierarchies } from '@idunn/system';
import { parseStat } from '@idunn/system/linux/proc';
import { joinedFiles, joinedNames } from './join/joined-files.ts';
import { processFiles } from './process-files.ts';
import { readProcess } from './ticket.ts';

/** What one process and its descendants use. `cpuMs` counts from its start. */
export interface TreeUsage {
  readonly activation: string;
  readonly pid: number;
  readonly cpuMs: number;
  readonly memoryBytes: number;
}

/** The kernel's interface fixes the unit of a process's times at 100 ticks per second. */
const TICK_MS = 10;

/** Reads the CPU and memory usage of these activations and their workers. Processes that have ended are left out. */
export async function usageOfActivations(runtime: string, activations: readonly string[]): Promise<TreeUsage[]> {
  if (activations.length === 0) return [];
  const mount = parseHierarchies(kernelFile('/proc/self/mountinfo')).find(({ name }) => name === 'unified')?.mount;
  const usages: TreeUsage[] = [];
  for (const activation of activations) {
    const files = processFiles(runtime, activation);
    const main = readProcess(files);
    if (main === null || main === 'damaged') continue;
    // Joined processes count in the main process's control group, except under a manager, where each has its own.
    const names = main.manager === undefined ? [] : await joinedNames(files);
    for (const identity of [main, ...names.map((name) => readProcess(joinedFiles(files, name)))]) {
      const used = identity === null || identity === 'damaged' ? null : usageOfTree(identity, mount);
      if (used !== null) usages.push({ activation, ...used });
    }
  }
  return usages;
}

/**
 * Reads the usage of a process tree, or returns `null` if it has ended. Without a control group, this counts only the
 * process itself and the CPU time of the children that it has waited for.
 */
export function usageOfTree(
  { pid, startTime, controlGroup }: Pick<ProcessIdentity, 'pid' | 'startTime' | 'controlGroup'>,
  mount: string | undefined,
  read: KernelFiles = kernelFile,
): Omit<TreeUsage, 'activation'> | null {
  const residentBytes = (processId: number): number => figureOf(read(`/proc/${processId}/status`), 'VmRSS') * 1_024;
  if (controlGroup === null || mount === undefined) {
    const stat = read(`/proc/${pid}/stat`);
    if (parseStat(stat)?.startTime !== startTime) return null;
    // Fields 14 to 17: utime, stime, cutime and cstime.
    const ticks = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 15);
    return {
      pid,
      cpuMs: ticks.reduce((sum, field) => sum + Number(field), 0) * TICK_MS,
      memoryBytes: residentBytes(pid),
    };
  }

  const group = join(mount, controlGroup);
  const [cpu, charged] = [read(join(group, 'cpu.stat')), read(join(group, 'memory.current'))];
  if (cpu === '') return null;
  // Count memory as `docker stats` does. Without the memory controller, add up the processes' resident memory.
  const memoryBytes =
    charged === ''
      ? members(group).reduce((sum, member) => sum + residentBytes(member), 0)
      : Math.max(0, Number(charged) - figureOf(read(join(group, 'memory.stat')), 'inactive_file'));
  return { pid, cpuMs: figureOf(cpu, 'usage_usec') / 1_000, memoryBytes };
}
