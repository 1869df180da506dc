import type { Outcome } from '@idunn/kernel';

/**
 * Failures that an overlay may have caused. It cannot rename a directory of the live store, and it copies a database
 * that the survey missed while the incumbent writes.
 */
const OVERLAY_TROUBLE =
  /bwrap: |nsenter: |EXDEV|cross-device|ESTALE|stale file|EOVERFLOW|too large for defined|malformed/i;

export interface OverlayUse {
  readonly isAllowed: boolean;
  /** Records that a copy has an overlay. */
  note(): void;
  /** Each copy carries this function to `withOverlays`. */
  readonly onMountFailure?: () => void;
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
  let mountFailures = 0;
  const first = await rehearse({ isAllowed: true, note, onMountFailure: () => void mountFailures++ });
  if (first.ok || signal.aborted || uses === 0) return first;
  const { reason, detail } = first.refusal;
  const isOverlaySuspect = mountFailures > 0 || OVERLAY_TROUBLE.test(JSON.stringify([reason, detail]));
  return isOverlaySuspect ? rehearse({ isAllowed: false, note }) : first;
}
