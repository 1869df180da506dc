import type { AnyPlan, PrebuiltArtifact, SealedRelease } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { StageId } from './source-port.ts';

export interface PrebuiltRequest {
  readonly plan: AnyPlan;
  readonly artifact: PrebuiltArtifact;
  readonly stage: StageId;
}

/** Brings externally built artifacts into a stage. Each is stored in the tree under its id. */
export interface PrebuiltPort {
  /** Puts the uploaded or downloaded file into the stage and verifies it, unless it is already there. */
  fetch(request: PrebuiltRequest, signal: AbortSignal): Promise<Outcome<'fetched'>>;
  /** Unpacks the fetched file into the artifact. */
  unpack(request: PrebuiltRequest, signal: AbortSignal): Promise<Outcome<'unpacked'>>;
  /** Copies the artifact from a release that was made from the same file. */
  copy(request: PrebuiltRequest, release: SealedRelease): Promise<Outcome<'copied'>>;
  /** Deletes the uploads of a plan, which its release now holds. */
  forget(plan: AnyPlan): Promise<void>;
  /** Deletes the uploads that no deployment used. */
  sweep(): Promise<void>;
}
