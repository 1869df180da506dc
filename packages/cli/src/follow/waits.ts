import type { WaitNoteAnswer } from '@idunn/client';
import { ordinaryWait } from '@idunn/client/steps';
import { withoutLaunchIds } from '@idunn/client/words';
import { waitFacts } from '@idunn/kernel/messages';
import { span } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';

export function ordinaryText(wait: WaitNoteAnswer): string | null {
  const text = ordinaryWait(wait);
  return text && printable(text);
}

/** Most waits with a deadline end within this time, so younger ones are not reported as a problem. */
const NOTICED_AFTER_MS = 2_000;
const LONG_MS = 10_000;

/**
 * Describes what a transaction waits for. An ordinary wait gets at most one dim line. Any other wait is shown with its
 * cause and remedy (F2).
 */
export function waitLines(wait: WaitNoteAnswer | null, nowMs: number, style: Style): string[] {
  if (wait === null) return [];
  const lastedMs = nowMs - Date.parse(wait.since);
  const limit = wait.until === null ? '' : ` (at most ${span(Math.max(0, Date.parse(wait.until) - nowMs))} more)`;
  const ordinary = ordinaryText(wait);
  if (ordinary !== null) {
    const { code } = waitFacts(wait);
    const isWorthShowing = ordinary !== '' && lastedMs >= NOTICED_AFTER_MS / 2;
    // Show no limit for a rehearsal. Its wait carries the build's deadline, but its own timeout ends it much sooner.
    const showsLimit = lastedMs >= LONG_MS && code !== 'rehearsal' && code !== 'migration-rehearsal';
    return isWorthShowing ? [style.dim(ordinary + (showsLimit ? limit : ''))] : [];
  }

  if (wait.until !== null && lastedMs < NOTICED_AFTER_MS) return [];
  return [
    `${style.note('waiting')} for ${printable(withoutLaunchIds(wait.what).replace(/\.$/, ''))}${limit}`,
    `${style.bold('what to do:')} ${printable(wait.remedy)}`,
  ];
}
