import type { Digest } from '@idunn/kernel';
import type { ReleaseRecord } from '../records/release.ts';

/**
 * A second copy of each revocation, outside the record store. Records that come back from an earlier day would
 * otherwise restart what was revoked since. Each call can be repeated, and throws unless it is durable.
 */
export interface RevocationPort {
  list(): Promise<readonly ReleaseRecord[]>;
  keep(record: ReleaseRecord): Promise<void>;
  forget(build: Digest): Promise<void>;
}
