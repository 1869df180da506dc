import type { RefusalAnswer } from '@idunn/client';
import { subcodeOf } from '@idunn/client/words';

/** The refusals that a start command, a directory or a branch can resolve. */
const CODES: ReadonlySet<string> = new Set(['init-unrecognised', 'init-repository-unusable', 'source-ref-missing']);

/** Whether the form should unfold “More options”, because a field there may resolve the refusal. */
export function needsMoreOptions(refusal: RefusalAnswer | null | undefined): boolean {
  if (!refusal) return false;
  return CODES.has(refusal.code) || subcodeOf(refusal) === 'no-container-port';
}
