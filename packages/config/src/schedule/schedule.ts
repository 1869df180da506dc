import { zoneWarning } from '@idunn/kernel/text';
import { Cron } from 'croner';
import { dialectMessage, dialectOf, weekdayWarning } from './dialects.ts';

/** A recurring schedule. Times are wall-clock milliseconds since 1970. */
export interface Schedule {
  /** Five fields, or six with the second in front, or a name such as `@daily`. */
  readonly cron: string;
  /** An IANA name such as `Europe/Oslo`. */
  readonly timeZone: string;
}

/**
 * Daylight saving time works as in Vixie cron. A fixed time that is skipped runs right after the gap, and one that is
 * repeated runs once. A wildcard or step in the time follows real time. Without a callback, `Cron` sets no timer.
 */
const cronOf = ({ cron, timeZone }: Schedule): Cron =>
  new Cron(cron, {
    mode: '5-or-6-parts',
    fixedTimeRule: 'no-wildcard',
    domAndDow: needsBothDays(cron),
    // An offset avoids loading the time zone database, which takes megabytes.
    ...(timeZone === 'UTC' ? { utcOffset: 0 } : { timezone: timeZone }),
  });

/** As in Vixie cron, either the day or the weekday may match, unless one of them begins with a star. */
function needsBothDays(cron: string): boolean {
  const [day = '', , weekday = ''] = cron.trim().split(/\s+/).slice(-3);
  return day.startsWith('*') || weekday.startsWith('*');
}

/** The first time later than `afterMs`; `null` if there is none. Throws for an unchecked schedule. */
export const nextTime = (schedule: Schedule, afterMs: number): number | null =>
  cronOf(schedule).nextRun(new Date(afterMs))?.getTime() ?? null;

/** The earliest scheduled time after `afterMs` that is due by `nowMs`. `null` if none is due. */
export function dueTime(schedule: Schedule, afterMs: number, nowMs: number): number | null {
  const next = nextTime(schedule, afterMs);
  return next !== null && next <= nowMs ? next : null;
}

/**
 * Reads a time of day, such as `04:00` or `04:00 Europe/Oslo`. Without a zone it is UTC. Returns `null` for any other
 * text.
 */
export function dailySchedule(text: string): Schedule | null {
  const [, hour, minute, timeZone = 'UTC'] = /^([01]?\d|2[0-3]):([0-5]\d)(?: (\S+))?$/.exec(text) ?? [];
  if (hour === undefined || !isTimeZone(timeZone)) return null;
  return { cron: `${Number(minute)} ${Number(hour)} * * *`, timeZone };
}

/** What is wrong with a cron expression; `null` if nothing is. */
export function cronFault(cron: string): string | null {
  const dialect = dialectOf(cron);
  if (dialect === null) return syntaxFault(cron);
  const isUsable = dialect.cron !== null && syntaxFault(dialect.cron) === null;
  return dialectMessage(isUsable ? dialect : { ...dialect, cron: null });
}

function syntaxFault(cron: string): string | null {
  const form = 'a cron expression has five fields (minute, hour, day, month, weekday), such as "30 2 * * *"';
  // The library would accept a date as a one-time schedule.
  if (cron.includes(':') || !/^\s*(?:@\S+|\S+(?:\s+\S+){4,5})\s*$/.test(cron)) return form;
  try {
    return nextTime({ cron, timeZone: 'UTC' }, 0) === null ? 'this cron expression matches no date' : null;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return `not a cron expression: ${error.message.replace(/^Cron\w*: /, '').replace(/\.$/, '')}`;
  }
}

export const isTimeZone = (timeZone: string): boolean =>
  timeZone === 'UTC' || (timeZone !== '' && Cron.validate('0 0 * * *', { timezone: timeZone }).valid);

/** Warns of the parts of a valid schedule that other tools would read differently than Idunn does. */
export function scheduleWarnings({ cron, timeZone }: Schedule): readonly string[] {
  return [weekdayWarning(cron), zoneWarning(timeZone)].filter((warning) => warning !== null);
}

/** Whether the rule of `needsBothDays` decides when this schedule runs. */
export function restrictsBothDays(cron: string): boolean {
  const [day = '*', , weekday = '*'] = cron.trim().split(/\s+/).slice(-3);
  return needsBothDays(cron) && !weekday.startsWith('+') && ![day, weekday].some((field) => /^[*?]$/.test(field));
}
