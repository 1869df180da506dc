import { freemem } from 'node:os';
import { freeRoomAt } from '@idunn/kernel';
import type { Measured } from '@idunn/region';
import type { DaemonContext } from '../../core/context.ts';

/**
 * Returns a function that gives the free memory, and the free space on the fullest disk that the region uses. It gives
 * the disks' previous reading, because a disk that hangs must not stop the beats.
 */
export function roomMeter({ directories, fleet }: DaemonContext): () => Measured {
  let freeDiskBytes: number | null = null;
  let isReading = false;

  async function readDisks(): Promise<void> {
    isReading = true;
    const bindings = [...fleet.last.fleet.bindings.values()];
    const roots = bindings.flatMap(({ binding }) => (binding.region && binding.state?.root) ?? []);
    const free: number[] = [];
    for (const directory of [directories.state, directories.releases, ...roots]) {
      const room = await freeRoomAt(directory).catch(() => null);
      if (room !== null && Number.isFinite(room.bytes)) free.push(room.bytes);
    }
    freeDiskBytes = free.length === 0 ? null : Math.min(...free);
    isReading = false;
  }

  void readDisks();
  return () => {
    if (!isReading) void readDisks();
    // On Linux, this is MemAvailable: caches that the kernel can drop count as free.
    return { freeMemoryBytes: freemem(), freeDiskBytes };
  };
}
