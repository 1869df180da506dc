import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoredBackup } from '@idunn/client';
import { fileNameOf } from '@idunn/stores';
import * as fc from 'fast-check';
import {
  backupsFor,
  chooseSource,
  KEEP_LAST,
  objectOf,
  secondMachine,
  snapshotObjectOf,
  storedAs,
  toDelete,
  toUpload,
} from './layout.ts';

fc.configureGlobal({ seed: 1 });

const HOUR_MS = 3_600_000;
const NOW_MS = 1_000 * HOUR_MS;
const [OLD, NEW, OTHER] = ['main-0000000a/web-00000001', 'main-0000000a/web-00000002', 'main-0000000b/db-00000003'];

const at = (source: string, target: string, hour: number): StoredBackup =>
  storedAs(
    objectOf(source, fileNameOf({ target, kind: 'scheduled', takenAt: new Date(hour * HOUR_MS).toISOString() })),
    1,
  ) ?? assert.fail();
const hoursOf = (backups: readonly StoredBackup[]) => backups.map(({ takenAt }) => Date.parse(takenAt) / HOUR_MS);

test('an object that is no backup is not taken for one', () => {
  const { object } = at(OLD, 'shop', 1);
  for (const other of [`copy/${object}`, `${object}.old`, `${OLD}/notes.txt`]) assert.equal(storedAs(other, 1), null);
});

test('the newest few stay, and the last of each kept day', () => {
  const stored = Array.from({ length: 96 }, (_, hour) => at(OLD, 'shop', hour));
  const old = toDelete(stored, OLD, 3, NOW_MS);
  assert.deepEqual(hoursOf(stored.filter((one) => !old.includes(one))), [47, 71, 89, 90, 91, 92, 93, 94, 95]);
});

test('a machine that begins a new folder does not upload again what the old folder has pruned', () => {
  const stored = Array.from({ length: 10 }, (_, day) => at(OLD, 'shop', 500 + 24 * day));
  assert.deepEqual(hoursOf(toUpload([at(NEW, 'shop', 1), at(NEW, 'shop', 900)], stored, NEW, 3, NOW_MS)), [900]);
});

test('a machine deletes only its own, never the newest of a subject, and uploads nothing twice', async () => {
  const backups = (source: fc.Arbitrary<string>) =>
    fc.array(
      fc.tuple(source, fc.constantFrom('shop', 'main.fleet'), fc.nat(300)).map((one) => at(...one)),
      { maxLength: 80, size: 'max' },
    );
  await fc.assert(
    fc.property(
      backups(fc.constantFrom(OLD, NEW)),
      backups(fc.constant(NEW)),
      fc.integer({ min: 1, max: 5 }),
      (before, local, days) => {
        const stored = [...before, ...toUpload(local, before, NEW, days, NOW_MS)];
        const old = toDelete(stored, NEW, days, NOW_MS);
        const after = stored.filter((one) => !old.includes(one));
        for (const { source, subject, takenAt } of old) {
          assert.equal(source, NEW);
          const newer = after.filter((one) => one.source === NEW && one.subject === subject && one.takenAt > takenAt);
          assert.ok(newer.length >= KEEP_LAST);
        }
        // The next round uploads more only if the first has shown that the two machines ran at the same time.
        const overlap = secondMachine(stored, NEW) !== undefined;
        const needless = toUpload(local, after, NEW, days, NOW_MS).filter((one) => !overlap || stored.includes(one));
        assert.deepEqual([needless, toDelete(after, NEW, days, NOW_MS)], [[], []]);
      },
    ),
  );
});

test('a restore takes the newest machine, and what only the one before it has', () => {
  const lost = [at(OLD, 'shop', 1), at(OLD, 'wiki', 1), at(OLD, 'main.fleet', 2)];
  const chosen = chooseSource([...lost, at(NEW, 'shop', 5), at(NEW, 'main.fleet', 6)], null);
  assert.ok(chosen.ok);
  const from = (subject: string) => chosen.value.backups.find((one) => one.subject === subject)?.source;
  assert.deepEqual([chosen.value.fleet.source, from('shop'), from('wiki')], [NEW, NEW, OLD]);
});

test('a backup that a wrong clock dated ahead counts as of its upload', () => {
  const ahead = storedAs(at(OLD, 'main.fleet', 9_000).object, 1, 2 * HOUR_MS) ?? assert.fail();
  const stored = [at(OLD, 'main.fleet', 1), ahead, at(OLD, 'main.fleet', 3)];
  assert.deepEqual(hoursOf(backupsFor(stored, OLD)), [3, 9_000, 1]);
  const chosen = chooseSource([...stored, at(NEW, 'main.fleet', 5)], null);
  assert.equal(chosen.ok && chosen.value.source, NEW);
  // Uploaded now, it would pass for the newest.
  assert.deepEqual(toUpload([ahead], [], OLD, 30, NOW_MS), []);
});

test('a restore does not guess between two fleets, or between a machine and its drill', () => {
  const real = [at(OLD, 'main.fleet', 1), at(OLD, 'shop', 7)];
  for (const rival of [NEW, OTHER]) {
    const stored = [...real, at(rival, 'main.fleet', 4), at(rival, 'shop', 8)];
    const guessed = chooseSource(stored, null);
    assert.ok(!guessed.ok && guessed.refusal.code === 'offsite-ambiguous');
    assert.ok(guessed.refusal.remedy.includes(`--source ${OLD}`));
    const named = chooseSource(stored, OLD);
    assert.deepEqual(named.ok && hoursOf(named.value.backups), [7, 1]);
  }
});

test('a damaged backup is never chosen, displaces no sound one, and is uploaded again', () => {
  const at = (hour: number, isDamaged: boolean) => {
    const name = `shop_2026-01-01T0${hour}-00-00.000Z_scheduled.tar.gz`;
    return storedAs(snapshotObjectOf('f/m', name, { id: 'a'.repeat(64), bytes: 1, isDamaged }), 1) ?? assert.fail();
  };
  const [newest, sound, oldest] = [at(3, true), at(2, false), at(1, true)];
  const [stored, nowMs] = [[newest, sound, oldest], Date.parse('2026-01-02')];
  assert.deepEqual(backupsFor(stored, 'f/m'), [sound]);
  assert.deepEqual(toDelete(stored, 'f/m', 1, nowMs, 1), [oldest]);
  assert.deepEqual(toUpload([newest], stored, 'f/m', 1, nowMs, 1), [newest]);
  assert.deepEqual(toDelete([newest, at(3, false)], 'f/m', 1, nowMs, 1), [newest]);
});
