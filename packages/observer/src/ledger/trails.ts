import type { PresenceTrail } from '@idunn/readiness';

/**
 * How far each activation's presences were accepted. Written before a presence counts, so that a replay is refused also
 * after the observer was killed (I5). An activation on another machine outlives the observer's boot, so its trail is
 * carried over, as far as the disk kept it.
 */
export interface Trails {
  read(activation: string): PresenceTrail | null;
  /** Kept when it returns. Throws when the disk refuses it: the presence then does not count (F28). */
  write(activation: string, trail: PresenceTrail): void;
  forget(activation: string): void;
  close(): void;
}
