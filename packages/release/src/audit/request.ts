import type { Digest, KeyRecord } from '@idunn/kernel';
import type { AnyPlan } from '../model/site.ts';

/** Serializable: it is carried to a thread. */
export interface AuditRequest {
  /** The release's directory, absolute. */
  readonly directory: string;
  readonly release: Digest;
  readonly plan: AnyPlan;
  /** The fleet's authority keys, retired ones too. */
  readonly keys: readonly KeyRecord[];
  readonly sealedAtMs: number;
}
