/**
 * Recognizes schedules that are written for other tools, so that a refusal can name the tool and suggest the equivalent
 * cron expression. An expression that means the same here and in every tool that accepts it is not refused.
 */

const FIELDS = 'minute, hour, day, month, weekday';
const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];
/** The least and the greatest value of each of the five fields. */
const RANGES = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
] as const;
const SYSTEMD_WORDS: Readonly<Record<string, string>> = {
  minutely: '* * * * *',
  hourly: '0 * * * *',
  daily: '0 0 * * *',
  weekly: '0 0 * * MON',
  monthly: '0 0 1 * *',
  quarterly: '0 0 1 1,4,7,10 *',
  semiannually: '0 0 1 1,7 *',
  yearly: '0 0 1 1 *',
  annually: '0 0 1 1 *',
};
const ON_CALENDAR = /^(?:([a-z,.-]+) )?(?:(?:(\S+)-)?([^\s-]+)-([^\s-]+) )?([^\s:]+):([^\s:]+)(?::([^\s:]+))?( \S+)?$/i;
const INTERVAL = /^(?:rate\(|@every )(?:(\d+) ?(m|minutes?|h|hours?|days?)\)?$)?/;

/** A description of another tool's schedule, and the equivalent five cron fields. */
export interface Dialect {
  readonly what: string;
  readonly cron: string | null;
}

export const dialectMessage = ({ what, cron }: Dialect): string =>
  `${what}; ${cron === null ? `write five fields (${FIELDS})` : `write "${cron}"`}`;

export function dialectOf(text: string): Dialect | null {
  const schedule = text.trim().replaceAll(/\s+/g, ' ');
  const [, zone, unzoned = ''] = /^(?:CRON_)?TZ=(\S+) (.*)$/.exec(schedule) ?? [];
  if (zone !== undefined) return { what: `the zone ${zone} goes into the time zone field beside it`, cron: unzoned };
  const wrapped = /^cron\((.*)\)$/.exec(schedule)?.[1];
  if (wrapped !== undefined) return aws(wrapped.split(' '));
  return interval(schedule) ?? onCalendar(schedule) ?? byFields(schedule.split(' '));
}

function byFields(fields: readonly string[]): Dialect | null {
  if (fields.length === 7 && !/[a-z/]/i.test(fields[6] ?? '')) {
    return withSeconds('this is a Quartz schedule, with a second and a year', fields, fromOne);
  }
  if (fields.length === 6) return sixFields(fields);
  if (fields.length !== 5) return null;
  if (fields.some((field) => /^H(?:$|[(/])/.test(field))) {
    const fixed = fields.map((field, at) =>
      field
        .replace(/^H(?:\((\d+-\d+)\))?\//, (_, range?: string) => `${range ?? '*'}/`)
        .replace(/^H(?:\((\d+)-\d+\))?$/, (_, from?: string) => from ?? String(RANGES[at]?.[0])),
    );
    return { what: 'this is a Jenkins schedule, whose H stands for a value that Jenkins picks', cron: fixed.join(' ') };
  }
  const isStepped = fields.some((field) => /(?:^|,)\d+\//.test(field));
  return isStepped ? { what: 'a step after one number is how Quartz writes it', cron: standard(fields) } : null;
}

function sixFields(fields: readonly string[]): Dialect | null {
  const [, , hour, , month, weekday = ''] = fields;
  // These signs mark an AWS schedule. Idunn would read its minute as a second, and run a daily job every hour.
  if (hour === '?' || month === '?' || /^\d{4}/.test(weekday)) return aws(fields);
  // Only Quartz has L alone for a weekday.
  if (weekday === 'L') return withSeconds('this is a Quartz schedule', fields, fromOne);
  const isStepped = fields.some((field) => /(?:^|,)\d+\//.test(field));
  if (!isStepped) return null;
  const dialect = withSeconds('this is a Quartz or Spring schedule', fields, String);
  // The two possible dialects count weekdays differently, so no single expression is right.
  return weekdayWarning(fields.join(' ')) === null ? dialect : { ...dialect, cron: null };
}

/** Spring and Quartz both write `?` for the day, but Quartz counts weekdays from 1. Idunn counts as Spring does. */
export function weekdayWarning(cron: string): string | null {
  const fields = cron.trim().split(/\s+/);
  const [, , , day, , weekday = ''] = fields;
  if (fields.length !== 6 || day !== '?' || fromOne(weekday) === weekday) return null;
  const [spring, quartz] = [String, fromOne].map((weekdays) => withSeconds('', fields, weekdays).cron);
  const remedy = `To keep that, write "${spring}". If it is from Quartz, write "${quartz}".`;
  return `Idunn reads "${cron}" with Monday as 1. ${remedy}`;
}

function withSeconds(what: string, fields: readonly string[], weekdays: (field: string) => string): Dialect {
  const [second = '', minute = '', hour = '', day = '', month = '', weekday = '', year = '*'] = fields;
  const five = standard([minute, hour, day, month, weekdays(weekday)]);
  const cron = /^0+$/.test(second) ? five : `${stepped(second, 0)} ${five}`;
  return { what, cron: year === '*' ? cron : null };
}

function aws(fields: readonly string[]): Dialect {
  // Only AWS demands the question mark, and it counts weekdays from 1.
  const weekdays = fields.includes('?') ? fromOne : String;
  return withSeconds('this is a schedule as AWS has them, whose sixth field is the year', ['0', ...fields], weekdays);
}

/** Converts weekdays that count Sunday as 1. A number after `/` or `#` is not a weekday, and `L` alone is Saturday. */
const fromOne = (field: string): string =>
  field
    .replace(/^L$/, '7')
    .replaceAll(/(?<![/#\d])[1-7](?!\d)(L)?/g, (day, last?: string) =>
      last === undefined ? (WEEKDAYS[Number(day) - 1] ?? day) : `${Number.parseInt(day, 10) - 1}L`,
    );

const standard = (fields: readonly string[]): string =>
  fields.map((field, at) => (field === '?' ? '*' : stepped(field, at))).join(' ');

/** Rewrites a step after one number in standard form. For minutes, `5/15` becomes `5-59/15`. */
function stepped(field: string, at: number): string {
  const [least, most] = RANGES[at] ?? RANGES[0];
  return field.replaceAll(/(?<=^|,)(\d+)\//g, (_, from: string) =>
    Number(from) === least ? '*/' : `${from}-${most}/`,
  );
}

function interval(schedule: string): Dialect | null {
  const match = INTERVAL.exec(schedule);
  if (match === null) return null;
  const what = `this is an interval as ${schedule.startsWith('@') ? 'Go’s cron' : 'AWS'} writes it, not a time`;
  const [count, unit] = [Number(match[1]), match[2]?.charAt(0)];
  if (unit === 'm' && 60 % count === 0) return { what, cron: `*/${count} * * * *` };
  if (unit === 'h' && 24 % count === 0) return { what, cron: `0 */${count} * * *` };
  return { what, cron: unit === 'd' && count === 1 ? '0 0 * * *' : null };
}

/** See systemd.time(7). In that format, a date and a weekday must both match. */
function onCalendar(text: string): Dialect | null {
  const schedule = text.replace(/^OnCalendar=/, '');
  const what = 'this is a time as systemd’s OnCalendar writes it';
  if (Object.hasOwn(SYSTEMD_WORDS, schedule)) return { what, cron: SYSTEMD_WORDS[schedule] ?? null };
  const match = ON_CALENDAR.exec(schedule);
  if (match === null) return schedule.includes(':') || schedule !== text ? { what, cron: null } : null;
  const [, days = '*', year = '*', month = '*', day = '*', hour = '', minute = '', second = '0', zone] = match;
  const weekday = days.replaceAll(/([a-z]{3})[a-z]*/gi, '$1');
  const both = day !== '*' && weekday !== '*' ? '+' : '';
  const fields = [second, minute, hour, day, month, both + weekday, year].map((field) =>
    field.replaceAll('..', '-').replaceAll(/\b0(?=\d)/g, ''),
  );
  const zoned = zone === undefined ? what : `${what}, and its zone goes into the time zone field beside it`;
  return withSeconds(zoned, fields, String);
}
