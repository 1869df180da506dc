import type { PresenceTrail } from '@idunn/readiness';

/**
 * The last accepted presence sequence of each activation. It is written before the presence counts, so that a replay is
 * refused even after the observer was killed (I5). An activation on another machine outlives the observer's boot, so
 * its sequence is carried over if it reached the disk.
 */
export interface Trails {
  read(activation: string): PresenceTrail | null;
  /**
   * The sequence is stored when this returns. Throws if the write fails, and the presence then does not count (F28).
   */
  write(activation: string, trail: PresenceTrail): void;
  forget(activation: string): void;
  close(): void;
}
