import assert from 'node:assert/strict';
import { test } from 'node:test';
import { upcoming } from './upcoming.ts';

test('a plan has the next three times of each job and of the backups', () => {
  const [schedule, backup] = [
    { cron: '0 12 * * MON', timeZone: 'Europe/Oslo' },
    { cron: '@monthly', timeZone: 'UTC' },
  ];
  const at = (...times: string[]): string[] => times.map((time) => `2027-${time}:00:00.000Z`);
  assert.deepEqual(upcoming([{ id: 'invoices', schedule }], backup, Date.parse('2027-03-20')), [
    { kind: 'job', job: 'invoices', ...schedule, times: at('03-22T11', '03-29T10', '04-05T10') },
    { kind: 'backup', job: null, ...backup, times: at('04-01T00', '05-01T00', '06-01T00') },
  ]);
});
