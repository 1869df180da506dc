import type { Outcome } from '@idunn/kernel';
import type { PinnedInput } from '../model/plan.ts';
import type { StageId } from './source-port.ts';

/** Fetches pinned inputs once and places verified copies of them. */
export interface InputPort {
  /** Puts a verified, read-only copy of the input into the stage. Fetches it only if it is not cached. */
  place(input: PinnedInput, stage: StageId, signal: AbortSignal): Promise<Outcome<{ readonly fetched: boolean }>>;
}
