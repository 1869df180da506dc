import type { Outcome } from '@idunn/kernel';
import { NOT_MOUNTED } from './overlays.ts';

/**
 * Failures that an overlay may have caused. It cannot rename a directory of the live store, and it copies a database
 * that the survey missed while the incumbent writes.
 */
const OVERLAY_TROUBLE = new RegExp(
  `${NOT_MOUNTED}|bwrap: |nsenter: |EXDEV|cross-device|ESTALE|stale file|EOVERFLOW|too large for defined|malformed`,
  'i',
);

export interface OverlayUse {
  readonly isAllowed: boolean;
  /** Records that a copy has an overlay. */
  note(): void;
}

/**
 * Rehearses again without overlays if one may have caused the failure. `rehearse` must make all its copies anew,
 * because the first attempt may have changed them.
 */
export async function orWithoutOverlays<T>(
  signal: AbortSignal,
  rehearse: (use: OverlayUse) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  let uses = 0;
  const note = (): void => void uses++;
  const first = await rehearse({ isAllowed: true, note });
  if (first.ok || signal.aborted || uses === 0) return first;
  const { reason, detail } = first.refusal;
  return OVERLAY_TROUBLE.test(JSON.stringify([reason, detail])) ? rehearse({ isAllowed: false, note }) : first;
}
