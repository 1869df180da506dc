import type { Outcome } from '@idunn/kernel';
import type { PrebuiltArtifact } from '../model/prebuilt.ts';
import type { SealedRelease } from '../model/sealed-release.ts';
import type { AnyPlan } from '../model/site.ts';
import type { StageId } from './source-port.ts';

export interface PrebuiltRequest {
  readonly plan: AnyPlan;
  readonly artifact: PrebuiltArtifact;
  readonly stage: StageId;
}

/** Brings what somebody else built into a stage, where each artifact lies in the tree under its id. */
export interface PrebuiltPort {
  /** Puts the uploaded or downloaded file into the stage, verified, unless it is there. */
  fetch(request: PrebuiltRequest, signal: AbortSignal): Promise<Outcome<'fetched'>>;
  /** Makes the artifact of the fetched file. */
  unpack(request: PrebuiltRequest, signal: AbortSignal): Promise<Outcome<'unpacked'>>;
  /** Takes the artifact from a release that was made of the same file. */
  copy(request: PrebuiltRequest, release: SealedRelease): Promise<Outcome<'copied'>>;
  /** Deletes the uploads of a plan, which its release now holds. */
  forget(plan: AnyPlan): Promise<void>;
  /** Deletes the uploads that no deployment came for. */
  sweep(): Promise<void>;
}
