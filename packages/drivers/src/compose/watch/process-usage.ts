// Measures usage from /proc. Docker reports 0 for a resource without a cgroup controller, but the kernel still accounts
// for each process.

import { type KernelFiles, kernelFile } from '@idunn/system';
import { parseStat } from '@idunn/system/linux/proc';
import { type TreeUsage, usageOfTree } from '../../runtime/process/usage.ts';

/** Adds up the CPU time and memory of processes. Pages that several processes share count once for each. */
export function usageOfProcesses(
  pids: readonly number[],
  read: KernelFiles = kernelFile,
): Pick<TreeUsage, 'cpuMs' | 'memoryBytes'> {
  const total = { cpuMs: 0, memoryBytes: 0 };
  for (const pid of pids) {
    const stat = parseStat(read(`/proc/${pid}/stat`));
    const used = stat && usageOfTree({ pid, startTime: stat.startTime, controlGroup: null }, undefined, read);
    total.cpuMs += used?.cpuMs ?? 0;
    total.memoryBytes += used?.memoryBytes ?? 0;
  }
  return total;
}
