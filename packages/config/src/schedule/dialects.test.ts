import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cronFault, nextTime, scheduleWarnings } from './schedule.ts';

test('a schedule of another tool is refused by name, with the expression that means the same', () => {
  const schedules: [string, string, string | null][] = [
    ['0 12 * * ? *', 'AWS', '0 12 * * *'],
    ['cron(0/15 8-17 ? * 2-6 *)', 'AWS', '*/15 8-17 * * MON-FRI'],
    ['15 10 ? * 6L *', 'AWS', '15 10 * * 5L'],
    ['0 12 * * * 2027', 'AWS', null],
    ['rate(5 minutes)', 'AWS', '*/5 * * * *'],
    ['rate(7 minutes)', 'AWS', null],
    ['@every 6h', 'Go', '0 */6 * * *'],
    ['0 0 12 ? * L', 'Quartz', '0 12 * * SAT'],
    ['0 0/5 12 ? * 2', 'Quartz or Spring', null],
    ['0 5/15 * * * ?', 'Quartz', '5-59/15 * * * *'],
    ['0 15 10 * * ? *', 'Quartz', '15 10 * * *'],
    ['0 15 10 * * ? 2027', 'Quartz', null],
    ['0/15 * * * *', 'Quartz', '*/15 * * * *'],
    ['H H(2-4) * * 1-5', 'Jenkins', '0 2 * * 1-5'],
    ['H/15 * H * *', 'Jenkins', '*/15 * 1 * *'],
    ['weekly', 'systemd', '0 0 * * MON'],
    ['OnCalendar=*-*-* 02:30:00', 'systemd', '30 2 * * *'],
    ['Monday..Fri 09:00 Europe/Oslo', 'its zone', '0 9 * * Mon-Fri'],
    ['Sat *-*-1..7 18:00', 'systemd', '0 18 1-7 * +Sat'],
    ['*:0/15', 'systemd', '*/15 * * * *'],
    ['2027-01-01 00:00', 'systemd', null],
    ['*-02~03 00:00', 'systemd', null],
    ['CRON_TZ=Asia/Tokyo 0 6 * * *', 'Asia/Tokyo', '0 6 * * *'],
  ];
  for (const [schedule, name, cron] of schedules) {
    const fault = cronFault(schedule) ?? assert.fail(`${schedule} is accepted`);
    assert.ok(fault.includes(name), fault);
    assert.equal(/; write "(.*)"$/.exec(fault)?.[1] ?? null, cron, schedule);
  }
});

test('six fields stay a second and five fields unless they show another tool', () => {
  for (const cron of [
    '*/2 * * * * *',
    '0 0 12 * * ?',
    '0 0 12 ? * MON-FRI',
    '0 0 12 * * 1',
    '0 0 9 1 * MON',
    '0 0 ? * 1',
  ]) {
    assert.deepEqual([cronFault(cron), scheduleWarnings({ cron, timeZone: 'Europe/Oslo' })], [null, []], cron);
  }
});

test('a weekday beside a question mark runs as it did in 56900372, and its warning offers both readings', () => {
  const friday = Date.parse('2027-01-15T08:00Z');
  for (const [cron, next, own, quartz] of [
    ['0 0 12 ? * 2', '2027-01-19T12:00Z', '0 12 * * 2', '0 12 * * MON'],
    ['0 15 10 ? * 6#3', '2027-01-16T10:15Z', '15 10 * * 6#3', '15 10 * * FRI#3'],
    ['30 0 9 ? * 7', '2027-01-17T09:00:30Z', '30 0 9 * * 7', '30 0 9 * * SAT'],
  ] as const) {
    assert.equal(cronFault(cron), null, cron);
    for (const same of [cron, own]) assert.equal(nextTime({ cron: same, timeZone: 'UTC' }, friday), Date.parse(next));
    const [warning = ''] = scheduleWarnings({ cron, timeZone: 'UTC' });
    assert.deepEqual(warning.match(/(?<=write ")[^"]+/g), [own, quartz]);
  }
});
