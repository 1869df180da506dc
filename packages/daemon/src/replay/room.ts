import type { AvailableMemory } from '@idunn/drivers';
import { DEFAULT_COPY_LIMIT_BYTES, type Plan } from '@idunn/release';

/** For the rehearsers and the programs that copy. */
const SPARE_BYTES = 512 * 1_048_576;

export interface Room {
  readonly cores: number;
  readonly memory: AvailableMemory | null;
}

/** Whether a rehearsal and a replay may run side by side. If room ran out, the deployment would fail. */
export function hasRoomForTwo({ launch, rehearsal }: Pick<Plan, 'launch' | 'rehearsal'>, room: Room): boolean {
  const { cores, memory } = room;
  if (cores < 2 || memory === null || (rehearsal?.copyLimitBytes ?? 0) > DEFAULT_COPY_LIMIT_BYTES) return false;
  // The live version takes no more than its limit, and no more than all programs together.
  const appBytes = Math.min(memory.totalBytes - memory.availableBytes, launch.limits.memoryBytes ?? Infinity);
  return memory.availableBytes >= 2 * appBytes + SPARE_BYTES;
}
