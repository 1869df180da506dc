import type { WaitNoteAnswer } from '@idunn/client';
import { printable } from './print.ts';
import type { Style } from './style.ts';
import { abridged, span } from './words.ts';

/** The waits that every deployment has, in a user's words. An empty text: the stage says it already. */
const ORDINARY: readonly (readonly [RegExp, string])[] = [
  [/^the source and its plan$/, 'reading the commit and its recipe'],
  [/^the (?:exact tree and its pinned inputs|recipe’s steps and the seal)$/, ''],
  [/^the rehearsal on a copy/, 'starting the new version on a copy of the data'],
  [/^the rehearsal of .* on a copy of the state$/, 'migrating a copy of the data, and starting the new version on it'],
  [/^the backup before [^:]*$/, 'backing up the data'],
  [
    /^the first (?:good reading|signed presence) |^act-\S+ to be active(?: under epoch \d+)?$/,
    'waiting until it is healthy',
  ],
  [/^the observer’s (?:acknowledgement|Ready receipt)$/, 'confirming its health'],
  [/^the observer: it is not admitted yet$/, 'waiting for the daemon to finish its own start'],
];

/** How the daemon says that nobody needs to act. */
const ENDS_BY_ITSELF = /^(?:it ends by itself|they are (?:cut|ended) at the deadline|the share lapses by itself)/;

/** What is going on, if the wait needs nobody; else `null`. */
export function ordinaryText({ what, remedy }: WaitNoteAnswer): string | null {
  const known = ORDINARY.find(([pattern]) => pattern.test(what))?.[1];
  return known ?? (ENDS_BY_ITSELF.test(remedy) ? `waiting for ${printable(abridged(what))}` : null);
}

/** Most waits with a deadline are over before this, whatever they are for. */
const NOTICED_AFTER_MS = 2_000;
const LONG_MS = 10_000;

/** A wait for a person: one quiet line while it is ordinary, else its cause and what ends it (F2). */
export function waitLines(wait: WaitNoteAnswer | null, nowMs: number, style: Style): string[] {
  if (wait === null) return [];
  const lastedMs = nowMs - Date.parse(wait.since);
  const limit = wait.until === null ? '' : ` (at most ${span(Math.max(0, Date.parse(wait.until) - nowMs))} more)`;
  const ordinary = ordinaryText(wait);
  if (ordinary !== null) {
    const isWorthIt = ordinary !== '' && lastedMs >= NOTICED_AFTER_MS / 2;
    return isWorthIt ? [style.dim(ordinary + (lastedMs >= LONG_MS ? limit : ''))] : [];
  }
  if (wait.until !== null && lastedMs < NOTICED_AFTER_MS) return [];
  return [
    `${style.note('waiting')} for ${printable(wait.what.replace(/\.$/, ''))}${limit}`,
    `${style.bold('what to do:')} ${printable(wait.remedy)}`,
  ];
}
