import assert from 'node:assert/strict';
import { test } from 'node:test';
import { at, batchOf, entry, SCHEDULE, serving } from '../testing/batches.ts';
import { CLOCK_LOOK_MS, isLate, isSuperseded, servedCommits, wakeInMs } from './schedule.ts';

const scheduled = batchOf([entry('web')], { schedule: SCHEDULE });

test('a batch is late by the wall clock, also after a reboot, and a clock that is set back gains it nothing', () => {
  assert.deepEqual([isLate(scheduled, at(159_999)), isLate(scheduled, at(160_000, 5, 'boot-2'))], [false, true]);
  const begun = { ...scheduled, begunAt: at(100_000) };
  assert.deepEqual([isLate(begun, at(1, 159_999)), isLate(begun, at(1, 160_000))], [false, true]);
  assert.equal(isLate(begun, at(110_000, 900_000, 'boot-2')), false, 'another boot’s count says nothing');
});

test('the wall clock is looked at again and again, but only for a schedule', () => {
  assert.deepEqual([wakeInMs(scheduled, at(0)), wakeInMs(scheduled, at(99_000))], [CLOCK_LOOK_MS, 1_000]);
  assert.equal(wakeInMs(batchOf([entry('web')]), at(0)), null);
});

test('a target that was down is left alone once it was removed, or has served meanwhile', () => {
  const down = (atMs: number) => ({ ...serving(), down: { last: null, actor: 'ada', tenant: 'local', at: at(atMs) } });
  const one = entry('web', { served: servedCommits(down(1)) });
  assert.deepEqual(
    [down(1), down(2), null].map((record) => isSuperseded(one, record)),
    [false, true, true],
  );
});

test('a static release counts by its flips', () => {
  const site = (...commits: string[]) => ({ ...serving(), flips: commits.map((revision) => ({ revision })) as never });
  const one = entry('web', { served: servedCommits(site('old')) });
  assert.deepEqual([isSuperseded(one, site('old')), isSuperseded(one, site('newer', 'old'))], [false, true]);
});

test('whatever changes what serves supersedes a schedule, unless it is the scheduled commit', () => {
  const one = entry('web', { served: ['old', 'older'] });
  const after = (...commits: string[]): boolean => isSuperseded(one, serving(...commits));
  assert.equal(after('old', 'old', 'older'), false, 'restarted under other settings');
  assert.equal(after('new', 'old'), false, 'deployed early');
  assert.equal(after('newer', 'old'), true, 'deployed');
  assert.equal(after('older', 'old'), true, 'rolled back');
  assert.equal(after('old', 'new'), true, 'deployed early, and rolled back');
  assert.equal(after(), true, 'taken down');
  assert.equal(isSuperseded(one, null), true, 'removed');
});
