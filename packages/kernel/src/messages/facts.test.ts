import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasMark, replayIn, replayNote, subcode, subcodeOf, unknownNameOf, waitFacts } from './index.ts';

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

test('a stored note gives its facts back', () => {
  assert.partialDeepStrictEqual(replayIn([null, `${replayNote(7, 2)}; more`]), { tried: 7, failed: 2 });
  assert.ok(hasMark('the migration to v2: expected gap 40 ms', 'writeGap'));
});
