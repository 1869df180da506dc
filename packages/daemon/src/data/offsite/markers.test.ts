import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newestFirst, storedAs } from './layout.ts';
import {
  appliesTo,
  chooseServiceSource,
  markerAt,
  markerChanges,
  markerObject,
  type RestoreMarker,
} from './markers.ts';

const moved = (from: string, to: string): RestoreMarker => ({ target: 'shop', from, to });

/** Each source has uploaded on the day after the one before it. */
function chosen(sources: readonly string[], markers: readonly RestoreMarker[], subject = 'shop'): string {
  const objects = sources.flatMap((source, day) =>
    [subject, 'main.fleet'].map((one) => `${source}/${one}_2026-01-0${day + 1}T03-00-00.000Z_scheduled.tar.gz.age`),
  );
  const stored = newestFirst(objects.flatMap((one) => storedAs(one, 1) ?? []));
  const choice = chooseServiceSource(stored, markers, { service: 'shop', source: null });
  return choice.ok ? choice.value.source : choice.refusal.code;
}

test('a marker is read back from its name, and is never taken for a backup', () => {
  for (const marker of [moved('a', 'b/two'), moved('a/one', 'a/two')]) {
    assert.deepEqual(markerAt(markerObject(marker), 7), { ...marker, atMs: 7 });
    assert.equal(storedAs(markerObject(marker), 1), null);
  }
});

test('a service leaves every machine of its fleet, and a fleet only one machine with the clones of its disk', () => {
  const disks = [['a/one'], ['a/clone', 'a/one'], ['a/two'], ['a/three'], ['b/two']];
  const stopped = (marker: RestoreMarker) => disks.filter((one) => appliesTo(marker, one)).map(([name]) => name);
  assert.deepEqual(stopped(moved('a', 'b/two')), ['a/one', 'a/clone', 'a/two', 'a/three']);
  assert.deepEqual(stopped(moved('a/one', 'a/two')), ['a/one', 'a/clone']);
  assert.deepEqual(stopped(moved('a/one', 'a/one')), []);
});

test('I1: a second restore also stops the first, a return frees its machine, and a repeat changes nothing', () => {
  const first = moved('a', 'b/two');
  const [second, back] = [moved('a', 'c/three'), moved('b', 'a/one')];
  assert.deepEqual(markerChanges([first], second, ['c/three']).write, [second, moved('b', 'c/three')]);
  assert.deepEqual(markerChanges([first], back, ['a/one']), { write: [back], remove: [first] });
  assert.deepEqual(markerChanges([first], first, ['b/two']), { write: [], remove: [] });
  assert.deepEqual(markerChanges([first], moved('a/one', 'a/new'), ['a/new']).remove, [], 'it stays with b');
});

test('a service comes from the last fleet that backed it up, and never silently from a namesake', () => {
  const markers = [moved('a', 'b/two')];
  assert.equal(chosen(['a/one', 'b/two'], markers), 'b/two');
  assert.equal(chosen(['a/one', 'b/two'], markers, 'shop-redis'), 'b/two');
  assert.equal(chosen(['a/one'], markers), 'a/one');
  assert.equal(chosen(['a/one', 'staging/one'], markers), 'offsite-ambiguous');
  assert.equal(chosen([], []), 'offsite-backup-missing');
});
