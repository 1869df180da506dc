import { hasMark, type MarkName, startsWithMark, type WaitCode, waitFacts } from '@idunn/kernel/messages';
import type { OutcomeEvent, TargetStatus, WaitNoteAnswer } from '@idunn/schemas';
import { abridged, duration, plural, withoutLaunchIds } from '../format.ts';

/** Rounded to a tenth of a second, which is precise enough for a deployment. */
export const seconds = (ms: number): string =>
  ms < 59_950 ? `${(Math.max(ms, 100) / 1_000).toFixed(1)} s` : duration(Math.max(ms, 60_000));

/** Marks of the notes that only explain a phase. These notes are not shown to the user. */
const HIDDEN_MARKS: readonly MarkName[] = ['notApplicable', 'nothingLeaves', 'retained', 'stamp'];
const PHASES_WITHOUT_NOTES = /^(?:aborting|returning)$/;

/** The warnings and forecasts of a deployment so far. */
export function notesOf(
  phases: readonly { readonly phase: string; readonly note: string | null }[],
): { readonly note: string; readonly isWarning: boolean }[] {
  return phases.flatMap(({ phase, note: fullNote }) => {
    // The write gap is omitted, because the expected pause next to it says the same in plainer words.
    const note = fullNote
      ?.split('; ')
      .filter((part) => !hasMark(part, 'writeGap'))
      .join('; ');
    if (!note || HIDDEN_MARKS.some((mark) => startsWithMark(note, mark)) || PHASES_WITHOUT_NOTES.test(phase)) return [];
    return [{ note, isWarning: startsWithMark(note, 'unasked') || hasMark(note, 'willFail') }];
  });
}

/** Plain descriptions of the waits that every deployment has. An empty text means that the stage name is enough. */
const ORDINARY: Readonly<Partial<Record<WaitCode, string>>> = {
  plan: 'reading the commit',
  tree: '',
  seal: '',
  replay: '',
  rehearsal: 'starting the new version on a copy of the data',
  'migration-rehearsal': 'migrating a copy of the data, and starting the new version on it',
  backup: 'backing up the data',
  'first-report': 'waiting until it is up',
  active: 'waiting until it is up',
  'observer-confirmation': 'confirming its health',
  'observer-start': 'waiting for the daemon to finish its own start',
};

/** Describes a wait that needs no operator. Returns `null` for any other wait. */
export function ordinaryWait(wait: WaitNoteAnswer): string | null {
  const { code, endsAlone, hasFault } = waitFacts(wait);
  if (hasFault) return null;
  if (code === 'pods' || code === 'containers') return wait.what.replace(/^.*?: /, '');
  const description = code === undefined ? undefined : ORDINARY[code];
  return description ?? (endsAlone ? `waiting for ${abridged(withoutLaunchIds(wait.what))}` : null);
}

/**
 * Whether a target that the API reports as `waiting` only waits for ordinary work, such as its build. People are then
 * shown `deploying`.
 */
export const isAtWork = ({ health, staged, transaction }: TargetStatus): boolean =>
  health === 'waiting' && !staged && !!transaction?.waitingOn && ordinaryWait(transaction.waitingOn) !== null;

/** The requests that the router refused or cut during the switch, or whose clients gave up. */
export const failedRequests = ({ requests }: Pick<OutcomeEvent, 'requests'>): number =>
  requests.measured === false ? 0 : requests.failed;

/** One sentence for each cause of failed requests, with the setting that bounds it. */
export function failedRequestLines(event: Pick<OutcomeEvent, 'requests' | 'target' | 'pause'>): string[] {
  if (failedRequests(event) === 0) return [];
  const { failed, cut = 0, full = 0, abandoned = 0 } = event.requests;
  const file = `bindings/${event.target}.toml`;
  const hold = event.pause === undefined ? 'the hold' : `the hold of ${duration(event.pause.holdMs)}`;
  const drain = 'rollout.drain_ms or deadlines.relinquish_ms';
  const causes: [number, string][] = [
    [failed - cut - full - abandoned, `no process answered within ${hold}. See route.hold_ms in ${file}`],
    [full, `too many were waiting already. Raise route.hold_requests and route.hold_bytes in ${file}`],
    [cut, `the process was stopped before it had answered. Raise ${drain} in ${file}`],
    [abandoned, 'the client gave up during the pause. Shorten the start or migration, or let clients wait longer'],
  ];
  return causes.flatMap(([count, why]) => (count > 0 ? [`${plural(count, 'request')} failed: ${why}.`] : []));
}

export const waitedText = ({ held, longestHoldMs }: OutcomeEvent['requests']): string =>
  `${plural(held, 'request')} waited up to ${seconds(longestHoldMs)}; none failed.`;

/** What a new service with a website is told once (S1). */
export const LOGINS_KEPT =
  'To try pages behind a login on a copy, the router keeps a few recent requests with their cookies, in memory only.';

export { replayIn } from '@idunn/kernel/messages';

export const wentWell = (outcome: string): boolean => ['admitted', 'restored', 'unchanged', 'done'].includes(outcome);
