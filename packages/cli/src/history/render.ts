import type { History, HistoryEntryAnswer } from '@idunn/client';
import type { Happening } from '@idunn/client/happenings';
import { wentWell } from '@idunn/client/steps';
import { commitText, type TimelineEntry } from '@idunn/client/timeline';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { fit, table } from '../render/table.ts';

/** The longest body shown on a line. --json has the full body. */
const BODY_CHARACTERS = 160;

/** A longer command is truncated. --full shows more of it. */
const WHAT_COLUMNS = 48;

/** Renders one line for each event, oldest first. Outcomes and actors keep their names from the JSON, for scripts. */
export function renderHappenings(happenings: readonly Happening[], style: Style): string[] {
  if (happenings.length === 0) return ['Nothing has happened yet.'];
  const rows = happenings.map(({ at, subject, what, who, outcome, why, transaction }) => [
    style.dim(`${at.slice(0, 10)} ${at.slice(11, 19)}`),
    subject,
    style.bold(fit(printable(what), WHAT_COLUMNS)),
    printable(who),
    printable(outcome),
    // `inspect` and `cancel` take this id. It is omitted for successful transactions.
    [printable(why), transaction === null || wentWell(outcome) ? '' : style.dim(transaction)].join('  ').trim(),
  ]);
  const head = ['when (UTC)', 'target', 'what', 'who', 'outcome', 'why'].map((word) => style.dim(word));
  return table([head, ...rows]).map((line) => line.trimEnd());
}

/** Renders the same timeline as the dashboard, oldest first. */
export function renderTimeline(entries: readonly TimelineEntry[], style: Style): string[] {
  if (entries.length === 0) return ['Nothing has happened yet.'];
  const { yes, no, wait } = signsOf(style);
  const signs = {
    good: style.good(yes),
    bad: style.bad(no),
    warn: style.note('!'),
    running: style.note(wait),
    plain: ' ',
  };
  const rows = entries
    .toReversed()
    .flatMap(({ at, service, who, tone, title, detail, reason, ...entry }) => [
      [
        style.dim(`${at.slice(0, 10)} ${at.slice(11, 16)}`),
        service ?? '',
        printable(who),
        signs[tone],
        `${style.bold(fit(printable(title), BODY_CHARACTERS))} ${fit(printable(commitText(entry)), WHAT_COLUMNS)}`,
      ],
      ...[detail, reason].flatMap((line) =>
        line ? [['', '', '', '', style.dim(fit(printable(line), BODY_CHARACTERS))]] : [],
      ),
    ]);
  const head = ['when (UTC)', 'service', 'who', '', 'what'].map((word) => style.dim(word));
  const failed = entries.find(({ transaction, tone }) => transaction !== undefined && tone === 'bad');
  const hint = failed ? ['', `idunn inspect ${failed.transaction?.slice(0, 11)} shows why it failed.`] : [];
  return [...table([head, ...rows]).map((line) => line.trimEnd()), ...hint];
}

/** Every entry, oldest first. */
export const renderHistory = ({ entries }: History, style: Style): string[] =>
  table(
    entries
      .toReversed()
      .map((entry) => [
        style.dim(`${entry.sequence}`),
        entry.at,
        entry.subject,
        style.bold(entry.kind),
        `${entry.actor}  ${bodyText(entry)}`,
      ]),
  );

/**
 * The sort order of an entry's fields. The most useful ones come first. The transaction id repeats on many lines, so it
 * comes last.
 */
const RANKS: Readonly<Record<string, number>> = { outcome: -3, phase: -2, refusal: -1, note: -1, transaction: 1 };
const rankOf = ([key]: readonly [string, unknown]): number => RANKS[key] ?? 0;

function bodyText({ subject, body }: HistoryEntryAnswer): string {
  if (body === null || typeof body !== 'object') return printable(String(body));
  const words = Object.entries(body)
    .filter(([key, value]) => value !== null && !(key === 'target' && value === subject))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map(([key, value]) => `${key}=${valueText(value)}`);
  const text = printable(words.join(' '));
  return text.length > BODY_CHARACTERS ? `${text.slice(0, BODY_CHARACTERS)}…` : text;
}

/** Shows a refusal by its code, and every other value unchanged. */
function valueText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  return 'code' in value && typeof value.code === 'string' ? value.code : JSON.stringify(value);
}
