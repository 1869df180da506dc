import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RolloutRecord } from '../../records/rollout.ts';
import { NOW } from '../../testing/samples.ts';
import { RECORD } from '../testing/rollout.ts';
import { steered } from './steering.ts';

function after(record: RolloutRecord, ...verbs: Parameters<typeof steered>[1]['verb'][]): RolloutRecord {
  return verbs.reduce((before, verb) => {
    const next = steered(before, { verb, by: 'ada', operation: 'op-2' }, NOW);
    return next.ok ? next.value : assert.fail(next.refusal.code);
  }, record);
}

test('I14: an advance raises no share by itself; several add up, at most to the handover', () => {
  const once = after(RECORD, 'advance');
  assert.deepEqual([once.share, once.advance?.to], [10, 2]);
  assert.equal(after(once, 'advance', 'advance').advance?.to, 3);
});

test('a pause takes back an advance that waits, and a resume begins the count of windows anew', () => {
  assert.equal(after(RECORD, 'pause', 'advance', 'pause').advance, undefined);
  const { state, window, undecided, pause } = after({ ...RECORD, undecided: 24 }, 'pause', 'resume');
  assert.deepEqual([state, window, undecided, pause], ['observing', 3, 0, undefined]);
});
