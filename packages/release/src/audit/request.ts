import type { AnyPlan } from '@idunn/config';
import type { Digest, KeyRecord } from '@idunn/kernel';

/** Must be serializable, because it is passed to a worker thread. */
export interface AuditRequest {
  /** The release's directory, absolute. */
  readonly directory: string;
  readonly release: Digest;
  readonly plan: AnyPlan;
  /** The fleet's authority keys, including retired ones. */
  readonly keys: readonly KeyRecord[];
  readonly sealedAtMs: number;
}
