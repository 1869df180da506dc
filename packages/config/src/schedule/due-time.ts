import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { Cron } from 'croner';
import { isTimeZone } from './schedule.ts';

const TIME = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?):(\d\d)(?::(\d\d)(\.\d+)?)? ?(Z|[+-]\d\d:?\d\d)?$/;
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** A time further ahead is probably a typo. */
const AHEAD_LIMIT_DAYS = 366;

/** The local time in a zone at an instant: `2027-01-31 23:30:00`. */
export const localTime = (atMs: number, timeZone: string): string =>
  new Date(atMs).toLocaleString('sv-SE', { timeZone });

const invalid = (reason: string, remedy?: string): Outcome<never> =>
  refused(refusal('schedule-time-invalid', reason, remedy === undefined ? {} : { remedy }));

/**
 * Resolves a time that a user typed to an instant. A time without a date means its next occurrence. Ambiguous input is
 * refused.
 */
export function resolveTime(text: string, timeZone: string, nowMs: number): Outcome<number> {
  if (!isTimeZone(timeZone))
    return invalid(`${timeZone} is no time zone.`, 'Give --time-zone, such as Europe/Oslo or UTC.');

  const [, date, hour = '', minute, second = '00', fraction = '', offset] =
    TIME.exec(text.trim().replace(/UTC$/, 'Z')) ?? [];
  const time = `${hour.padStart(2, '0')}:${minute}:${second}`;
  const [today = '', timeNow = ''] = localTime(nowMs, timeZone).split(' ');
  const tomorrow = new Date(Date.parse(today) + DAY_MS).toISOString().slice(0, 10);
  const local = `${date ?? (time > timeNow ? today : tomorrow)} ${time}`;
  const iso = local.replace(' ', 'T');

  // Date.parse would accept 30 February as a day in March.
  const isReal = localTime(Date.parse(`${iso}Z`), 'UTC') === local;
  if (!isReal) return invalid(`"${text}" is not a time.`);
  if (date === undefined && offset !== undefined) {
    return invalid(`"${text}" has an offset and no date.`, 'Add the date, or name the zone with --time-zone.');
  }

  const instant =
    offset === undefined ? resolveLocalTime(local, timeZone) : ok(Date.parse(`${iso}${fraction}${offset}`));
  if (!instant.ok) return instant;
  if (Number.isNaN(instant.value)) return invalid(`"${text}" is not a time.`);
  if (instant.value <= nowMs) return invalid(`${text} is past: it is ${today} ${timeNow} in ${timeZone}.`);
  const isFar = instant.value > nowMs + AHEAD_LIMIT_DAYS * DAY_MS;
  return isFar ? invalid(`${text} is more than ${AHEAD_LIMIT_DAYS} days ahead.`) : instant;
}

function resolveLocalTime(local: string, timeZone: string): Outcome<number> {
  const iso = local.replace(' ', 'T');
  const nearMs = new Cron(iso, { timezone: timeZone }).getOnce()?.getTime() ?? Number.NaN;
  // Find every instant with this local time. Clocks change by 30, 60 or 120 minutes, so try those shifts.
  const [first, second] = [-120, -60, -30, 0, 30, 60, 120]
    .map((minutes) => nearMs + minutes * MINUTE_MS)
    .filter((atMs) => localTime(atMs, timeZone) === local);
  if (first === undefined) {
    return invalid(`The clocks of ${timeZone} skip ${local}.`, 'Give a time before or after the change.');
  }
  if (second === undefined) return ok(first);

  const withOffset = (atMs: number): string => {
    const aheadMs = Date.parse(`${iso}Z`) - atMs;
    return `${iso}${aheadMs < 0 ? '-' : '+'}${new Date(Math.abs(aheadMs)).toISOString().slice(11, 16)}`;
  };
  const remedy = `Say which: --at ${withOffset(first)} or --at ${withOffset(second)}`;
  return invalid(`The clocks of ${timeZone} show ${local} twice.`, remedy);
}
