import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveTime } from './due-time.ts';

function meaning(text: string, timeZone = 'Europe/Oslo', now = '2026-12-26T08:00:00Z'): string {
  const found = resolveTime(text, timeZone, Date.parse(now));
  return found.ok ? new Date(found.value).toISOString() : `${found.refusal.reason} ${found.refusal.remedy}`;
}

test('a time of day is the next one in its zone, and an offset overrules the zone', () => {
  assert.equal(meaning('02:00'), '2026-12-27T01:00:00.000Z');
  assert.equal(meaning('9:30'), '2026-12-26T08:30:00.000Z');
  assert.equal(meaning('09:00'), '2026-12-27T08:00:00.000Z');
  assert.equal(meaning('00:00', 'America/Los_Angeles', '2026-12-26T07:00:00Z'), '2026-12-26T08:00:00.000Z');
  assert.equal(meaning('2026-12-31 23:30', 'UTC'), '2026-12-31T23:30:00.000Z');
  assert.equal(meaning('2027-07-01T12:00:05'), '2027-07-01T10:00:05.000Z');
  assert.equal(meaning('2026-12-31T23:30-05:00'), '2027-01-01T04:30:00.000Z');
  assert.equal(meaning('2026-12-31T23:30:00.250Z'), '2026-12-31T23:30:00.250Z');
  assert.equal(meaning('2026-12-31 23:30:00 UTC'), '2026-12-31T23:30:00.000Z', 'as Idunn prints it');
  assert.equal(meaning('2026-12-31 23:30:00.123456789 +0100'), '2026-12-31T22:30:00.123Z');
  assert.equal(meaning('2026-12-31T23:30+0530'), '2026-12-31T18:00:00.000Z');
});

test('a time that the clocks skip or repeat is refused', () => {
  assert.match(meaning('2027-03-28 02:30'), /skip 2027-03-28 02:30:00/);
  assert.match(meaning('02:30', 'Europe/Oslo', '2027-03-27T12:00:00Z'), /skip 2027-03-28 02:30:00/);
  assert.match(meaning('2027-10-31 02:30'), /twice.*T02:30:00\+02:00 or --at 2027-10-31T02:30:00\+01:00/);
  assert.match(meaning('2027-11-07 01:30', 'America/New_York'), /-04:00 or .*-05:00/);
  assert.match(meaning('2027-04-04 01:45', 'Australia/Lord_Howe'), /\+11:00 or .*\+10:30/);
  assert.equal(meaning('2027-03-28 03:00'), '2027-03-28T01:00:00.000Z');
});

test('what is past, far off or no time is refused', () => {
  assert.match(meaning('2026-12-26 08:59'), /is past: it is 2026-12-26 09:00:00 in Europe\/Oslo/);
  assert.match(meaning('2062-12-26 08:59'), /more than 366 days ahead/);
  for (const text of ['', 'tomorrow', '24:00', '12:60', '2027-02-30 10:00', '2027-01-01', '2027-01-01T10:00+99:00']) {
    assert.match(meaning(text), /is not a time/, text);
  }
  assert.match(meaning('02:00 UTC'), /no date.*--time-zone/);
  assert.match(meaning('02:00', 'Mars/Olympus'), /is no time zone/);
});
