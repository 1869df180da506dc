import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  commitIn,
  hasMark,
  missingVariablesOf,
  replayIn,
  replayNote,
  subcode,
  subcodeOf,
  unknownNameOf,
  waitFacts,
} from './index.ts';

test('the words of a wait count only if a released daemon has sent it', () => {
  const released = { what: 'the source and its plan', remedy: 'it ends by itself' };
  assert.deepEqual(waitFacts(released), { code: 'plan', endsAlone: true });
  assert.equal(waitFacts({ ...released, endsAlone: false }).code, undefined);
  assert.equal(waitFacts({ what: 'other words', remedy: '', code: 'plan', endsAlone: true }).code, 'plan');
});

test('a reworded refusal keeps its meaning, and a released one gets it from its words', () => {
  const why = { code: 'request-invalid', reason: 'other words', remedy: '' };
  assert.equal(subcodeOf(why), undefined);
  assert.equal(subcodeOf({ ...why, detail: subcode('unknown-route') }), 'unknown-route');
  assert.equal(subcodeOf({ ...why, reason: 'there is no POST /v1/batches' }), 'unknown-route');
  assert.equal(unknownNameOf({ ...why, detail: { unknownName: 'shop' } }), 'shop');
  assert.equal(unknownNameOf({ ...why, reason: 'the fleet a has no target shop' }), 'shop');
});

test('a missing variable is found in the refusal of this version, and of an older member', () => {
  const faults = [
    { message: 'other words', missingVariable: 'NEW' },
    { message: '[environment] of the binding gives no value to OLD' },
    { message: 'runner.build.environment gives no value to TOKEN' },
  ];
  const why = { code: 'not-admitted', reason: '', remedy: '', detail: { faults } };
  assert.deepEqual(missingVariablesOf(why), ['NEW', 'OLD']);
});

test('only a marked id in an incident is a commit', () => {
  assert.equal(commitIn('Build 1234567 failed. Commit abcdef0 is not live.'), 'abcdef0');
  assert.equal(commitIn('Build 1234567 failed.'), undefined);
});

test('a stored note gives its facts back', () => {
  assert.partialDeepStrictEqual(replayIn([null, `${replayNote(7, 2)}; more`]), { tried: 7, failed: 2 });
  assert.ok(hasMark('the migration to v2: expected gap 40 ms', 'writeGap'));
});
