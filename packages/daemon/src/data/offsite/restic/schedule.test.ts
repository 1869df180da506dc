import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepLastOf, snapshotObjectOf, storedAs, toDelete } from '../layout.ts';
import { isDue, toForget } from './schedule.ts';

const HOURLY = { cron: '0 * * * *', timeZone: 'UTC' };
const HOUR_MS = 3_600_000;
const idOf = (hour: number): string => hour.toString(16).padStart(64, '0');
const timeOf = (hour: number): string => new Date(hour * HOUR_MS).toISOString();
const nameOf = (hour: number): string => `shop_${timeOf(hour).replaceAll(':', '-')}_scheduled.tar.gz`;
const backupOf = (hour: number) =>
  storedAs(snapshotObjectOf('f/m', nameOf(hour), { id: idOf(hour), bytes: 2 ** 42 }), 1) ?? assert.fail();

test('the name of a snapshot’s file gives its id and size', () => {
  const { name, snapshot, bytes, takenAt } = backupOf(5);
  assert.deepEqual([name, snapshot, bytes, takenAt], [nameOf(5), idOf(5), 2 ** 42, timeOf(5)]);
});

test('a service is due once an hour, and neither age nor a wrong clock puts that off', () => {
  const isDueAt = (hour: number, ...stored: ReturnType<typeof backupOf>[]) =>
    isDue('shop', stored, { schedule: HOURLY, nowMs: hour * HOUR_MS });
  assert.deepEqual([isDueAt(5.9, backupOf(5)), isDueAt(6, backupOf(5)), isDueAt(5)], [false, true, true]);
  assert.ok(isDueAt(5.5, storedAs(`f/m/${nameOf(5)}.age`, 1) ?? assert.fail()));
  assert.ok(isDueAt(5.5, backupOf(900), backupOf(4)));
});

test('after a failure, a service is due until it has a snapshot from since then', () => {
  const isDueAfter = (failedHour: number) =>
    isDue('shop', [backupOf(5)], { schedule: HOURLY, nowMs: 5.5 * HOUR_MS, failedSinceMs: failedHour * HOUR_MS });
  assert.deepEqual([isDueAfter(5.2), isDueAfter(5)], [true, false]);
});

test('a day of hourly backups stays, and the last of each earlier day', () => {
  const stored = Array.from({ length: 72 }, (_, hour) => backupOf(hour));
  const deleted = toDelete(stored, 'f/m', 30, 72 * HOUR_MS, keepLastOf('restic'));
  const kept = stored.filter((backup) => !deleted.includes(backup));
  assert.deepEqual(kept, [stored[23], ...stored.slice(47)]);
});

test('a snapshot is forgotten only if a newer one of its service is listed', () => {
  const snapshotOf = (hour: number, tag = 'shop') => ({ id: idOf(hour), time: timeOf(hour), tags: [tag] });
  const snapshots = [snapshotOf(0, 'blog'), snapshotOf(1), snapshotOf(2), snapshotOf(3)];
  assert.deepEqual(toForget(snapshots, [backupOf(2)]), [idOf(1)]);
  assert.deepEqual(toForget(snapshots, [backupOf(9)]), []);
  assert.deepEqual(toForget(snapshots, []), []);
});
