import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OLD } from '../../testing/samples.ts';
import { chooseRelease } from '../checks/rollback-choice.ts';
import { admissionOf, servedBefore } from '../testing/admissions.ts';
import { withReleaseBeforeMove } from './previous.ts';

const [STALE, PREVIOUS, LIVE] = [admissionOf('a'), admissionOf('b'), OLD.subject.release];
const RETURNED = { ...servedBefore({ ...STALE, beforeMove: true }, { ...PREVIOUS, beforeMove: true }), queue: [] };

test('a rollback chooses what the other machine ran, and a repeat changes nothing', () => {
  const next = withReleaseBeforeMove(RETURNED, LIVE, PREVIOUS) ?? assert.fail();
  const chosen = chooseRelease(next, null);
  assert.equal(chosen.ok && chosen.value.release, PREVIOUS.release);
  assert.deepEqual(
    next.admissions?.map(({ release }) => release),
    [LIVE, PREVIOUS.release, STALE.release],
  );
  assert.equal(withReleaseBeforeMove(next, LIVE, PREVIOUS), null);
});

test('nothing is listed if a command or a move came during the download', () => {
  assert.equal(withReleaseBeforeMove(RETURNED, STALE.release, PREVIOUS), null);
  assert.equal(withReleaseBeforeMove({ ...RETURNED, queue: ['tx-1'] }, LIVE, PREVIOUS), null);
  assert.equal(withReleaseBeforeMove({ ...RETURNED, admitted: null }, LIVE, PREVIOUS), null);
});
