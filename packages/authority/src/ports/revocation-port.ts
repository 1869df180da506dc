import type { Digest } from '@idunn/kernel';
import type { ReleaseRecord } from '../records/release.ts';

/**
 * A second copy of each revocation, outside the record store. Without it, restoring older records would restart builds
 * that were revoked since. Each call is safe to repeat, and throws unless its change is durable.
 */
export interface RevocationPort {
  list(): Promise<readonly ReleaseRecord[]>;
  keep(record: ReleaseRecord): Promise<void>;
  forget(build: Digest): Promise<void>;
}
