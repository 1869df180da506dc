import type { AvailableMemory } from '@idunn/drivers';
import { DEFAULT_COPY_LIMIT_BYTES, type Plan } from '@idunn/release';

/** For the rehearsers and the programs that copy. */
const SPARE_BYTES = 512 * 1_048_576;

/** The live version, a second replica, and two copies. */
const PORTS_OF_A_SERVICE = 4;

export interface Room {
  readonly cores: number;
  readonly memory: AvailableMemory | null;
  /** Where the copies are made. */
  readonly freeDiskBytes: number;
  /** They may share the service's range of ports. */
  readonly services: number;
}

/** Whether a rehearsal and a replay may run side by side. If room ran out, the deployment would fail. */
export function hasRoomForTwo({ launch, rehearsal }: Pick<Plan, 'launch' | 'rehearsal'>, room: Room): boolean {
  const { cores, memory } = room;
  if (cores < 2 || memory === null || (rehearsal?.copyLimitBytes ?? 0) > DEFAULT_COPY_LIMIT_BYTES) return false;
  if (room.freeDiskBytes < 2 * DEFAULT_COPY_LIMIT_BYTES + SPARE_BYTES) return false;
  const { endpoint } = launch;
  if (endpoint !== null && endpoint.toPort - endpoint.fromPort < PORTS_OF_A_SERVICE * room.services) return false;
  // The live version takes no more than its limit, and no more than all programs together.
  const appBytes = Math.min(memory.totalBytes - memory.availableBytes, launch.limits.memoryBytes ?? Infinity);
  return memory.availableBytes >= 2 * appBytes + SPARE_BYTES;
}
