import type { Digest } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';

/** Names one started program. It is plain JSON: the engine stores it, and a later daemon hands it to the driver. */
export interface DriverHandle<Driver extends string = string, Identity = { readonly kind: string }> {
  readonly version: 1;
  readonly driver: Driver;
  readonly target: string;
  readonly activation: string;
  /** Tells this run from every other one. The driver chooses its fields. */
  readonly identity: Identity;
  /** Digest of argv as it was launched, where the driver knows it: the observed argv is held against it (I2). */
  readonly argv?: Digest;
}

export type ProcessHandle = DriverHandle<'process', ProcessIdentity>;

/** A union tagged by `driver`, with one member for each workload driver. */
export type WorkloadHandle = ProcessHandle;
