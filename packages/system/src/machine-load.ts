import { cpus, uptime } from 'node:os';
import { measureHeadroom } from './headroom.ts';

interface Filled {
  readonly usedBytes: number;
  readonly totalBytes: number;
}

export interface MachineLoad {
  readonly cores: number;
  /** The time since the boot, and how long all cores together have worked in it. */
  readonly uptimeMs: number;
  readonly busyMs: number;
  readonly memory: Filled | null;
  readonly disk: Filled | null;
}

/** Reads the kernel's counters for the whole machine, and for the disk of `directory`. */
export async function measureLoad(directory: string): Promise<MachineLoad> {
  const { disks, memory } = await measureHeadroom([directory]);
  const [disk] = disks;
  const cores = cpus();
  return {
    cores: cores.length,
    uptimeMs: uptime() * 1_000,
    busyMs: cores.reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0),
    memory: memory && { usedBytes: memory.totalBytes - memory.availableBytes, totalBytes: memory.totalBytes },
    disk: disk ? { usedBytes: disk.totalBytes - disk.freeBytes, totalBytes: disk.totalBytes } : null,
  };
}
