import type { PinnedInput } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { StageId } from './source-port.ts';

/** A preview's input is fetched only from a public host. */
export type InputRequest = PinnedInput & { readonly previewOf?: string | undefined };

/** Fetches pinned inputs once and places verified copies of them. */
export interface InputPort {
  /** Puts a verified, read-only copy of the input into the stage. Fetches it only if it is not cached. */
  place(input: InputRequest, stage: StageId, signal: AbortSignal): Promise<Outcome<{ readonly fetched: boolean }>>;
}
