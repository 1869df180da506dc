import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { isFault, parseDocument } from '../document/document.ts';
import { cronExpression, timeZone } from '../document/fields.ts';
import { parseSections } from '../document/sections.ts';
import { cronFault, dueTime, isTimeZone, nextTime, scheduleWarnings } from './schedule.ts';

function times(cron: string, zone: string, from: string, count: number): string[] {
  let atMs = Date.parse(from);
  return Array.from({ length: count }, () => {
    atMs = nextTime({ cron, timeZone: zone }, atMs) ?? Number.NaN;
    return new Date(atMs).toISOString().slice(5, 16);
  });
}

test('the next time is strictly later, in the zone of the schedule', () => {
  assert.deepEqual(times('30 2 * * *', 'UTC', '2027-01-01T02:30:00Z', 1), ['01-02T02:30']);
  assert.deepEqual(times('30 2 * * *', 'UTC', '2027-01-01T02:29:59.999Z', 1), ['01-01T02:30']);
  assert.deepEqual(times('@daily', 'Asia/Kolkata', '2027-01-01T00:00:00Z', 2), ['01-01T18:30', '01-02T18:30']);
  assert.equal(nextTime({ cron: '*/5 * * * * *', timeZone: 'UTC' }, 5_001), 10_000);
});

test('a fixed time that daylight saving skips comes right after the gap', () => {
  const expected = ['03-27T01:30', '03-28T01:00', '03-29T00:30'];
  assert.deepEqual(times('30 2 * * *', 'Europe/Oslo', '2027-03-27T00:00:00Z', 3), expected);
  assert.deepEqual(times('30 2,14 * * *', 'Europe/Oslo', '2027-03-28T00:00:00Z', 2), ['03-28T01:00', '03-28T12:30']);
});

test('a fixed time that daylight saving repeats comes once, from wherever it is asked', () => {
  assert.deepEqual(times('30 2 * * *', 'Europe/Oslo', '2027-10-30T12:00:00Z', 2), ['10-31T00:30', '11-01T01:30']);
  assert.deepEqual(times('30 2 * * *', 'Europe/Oslo', '2027-10-31T01:10:00Z', 1), ['11-01T01:30']);
});

test('an hourly schedule stays hourly through both changes', () => {
  const hourly = (from: string): string[] => times('0 * * * *', 'Europe/Oslo', from, 3);
  assert.deepEqual(hourly('2027-10-30T23:30:00Z'), ['10-31T00:00', '10-31T01:00', '10-31T02:00']);
  assert.deepEqual(hourly('2027-03-27T23:30:00Z'), ['03-28T00:00', '03-28T01:00', '03-28T02:00']);
});

test('names, ranges, and a day beside a weekday mean what they mean in cron', () => {
  const days = (cron: string): string =>
    times(cron, 'UTC', '2027-01-01T12:00Z', 3)
      .map((at) => at.slice(0, 5))
      .join(' ');
  const meanings = {
    '0 0 13 * fri': '01-08 01-13 01-15',
    '0 0 */2 * 1': '01-11 01-25 02-01',
    '0 0 1 * */2': '04-01 05-01 06-01',
    '0 0 1-7 * +MON': '01-04 02-01 03-01',
    '0 0 * * 0': '01-03 01-10 01-17',
    '0 0 * * 7': '01-03 01-10 01-17',
    '0 0 * * 6-7': '01-02 01-03 01-09',
    '0 0 */10 * *': '01-11 01-21 01-31',
    '0 0 1 FEB-jun/2 *': '02-01 04-01 06-01',
    '@weekly': '01-03 01-10 01-17',
  };
  for (const [cron, meaning] of Object.entries(meanings)) assert.equal(days(cron), meaning, cron);
});

test('a misleading zone is accepted, and its warning names the zone that counts', () => {
  const zones = ['BST', 'ast', 'Europe/London', 'CET'];
  assert.deepEqual([...zones, '', 'Mars/Olympus'].filter(isTimeZone), zones);
  const named = zones.map((timeZone) => /as (\S+)\./.exec(scheduleWarnings({ cron: '@daily', timeZone }).join())?.[1]);
  assert.deepEqual(named, ['Asia/Dhaka', 'America/Anchorage', undefined, undefined]);
});

test('of many times that have passed, the earliest is due', () => {
  const minutely = { cron: '* * * * *', timeZone: 'UTC' };
  assert.deepEqual(
    [59_999, 60_000, 600_000].map((nowMs) => dueTime(minutely, 0, nowMs)),
    [null, 60_000, 60_000],
  );
});

test('what is no recurring schedule is refused', () => {
  for (const cron of ['', '* * *', '2027-01-01T00:00:00', '0 0 0 1 1 * 2027', '@reboot', '61 * * * *', '0 0 30 2 *']) {
    assert.notEqual(cronFault(cron), null, cron);
  }
  for (const cron of ['0 0 29 2 *', ' 0  9 * * mon-fri ', '@hourly']) assert.equal(cronFault(cron), null, cron);
});

test('a wrong expression and a wrong zone are shown with file, line and column', () => {
  const document = parseDocument('[at]\nschedule = "0 25 * * *"\ntime_zone = "Mars/Olympus"\n', 'a.toml');
  assert.ok(!isFault(document));
  const { faults } = parseSections({ at: z.object({ schedule: cronExpression, time_zone: timeZone }) }, document);
  assert.deepEqual(
    faults.map(({ file, line, column, message }) => `${file}:${line}:${column} ${message}`),
    [
      'a.toml:2:1 at.schedule: not a cron expression: Invalid value for hour: 25',
      'a.toml:3:1 at.time_zone: an IANA time zone such as "Europe/Oslo"',
    ],
  );
});
