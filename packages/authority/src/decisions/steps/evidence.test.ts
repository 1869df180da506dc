import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, ok } from '@idunn/kernel';
import { answered, evidence } from '../../testing/samples.ts';
import { answerTo, isGone, slotOf, UNREAD_SLOT } from './evidence.ts';

test('I10: an activation that was not read is unknown, not gone', () => {
  const e = evidence({ slots: { dead: { ...UNREAD_SLOT, process: absent } } });
  assert.equal(slotOf(e, 'unread').process.kind, 'unknown');
  assert.deepEqual([isGone(e, 'unread'), isGone(e, 'dead')], [false, true]);
});

test('I5: an answer belongs to its exact effect', () => {
  const e = evidence({ answers: answered([{ kind: 'retire', activation: 'one' }, 'retired']) });
  assert.deepEqual(answerTo(e, { kind: 'retire', activation: 'one' })?.outcome, ok('retired'));
  assert.equal(answerTo(e, { kind: 'retire', activation: 'two' }), undefined);
});
