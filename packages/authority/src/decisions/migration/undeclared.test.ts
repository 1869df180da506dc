import assert from 'node:assert/strict';
import { test } from 'node:test';
import { questionsOf, refusal } from '@idunn/kernel';
import { evidence, NEW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { guardOfData, whyNotBackedUp, whyNoWayBack } from './undeclared.ts';

const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });

test('only new code on data that has served waits for a backup', () => {
  const serving = evidence({ target: TARGET });
  assert.deepEqual(guardOfData(sealed, serving, NEW.subject), { guardsData: true });
  assert.deepEqual(guardOfData(sealed, serving, OLD.subject), {});
  assert.deepEqual(guardOfData(sealed, evidence({ target: { ...TARGET, admitted: null } }), NEW.subject), {});
});

test('without that backup, the version needs consent', () => {
  const full = refusal('backup-no-space', 'The disk is full.');
  assert.partialDeepStrictEqual(questionsOf(whyNotBackedUp(sealed, full)), [{ consent: 'no-undo' }]);
  assert.equal(whyNotBackedUp({ ...sealed, request: { kind: 'up', ref: null, accept: ['no-undo'] } }, full), null);
});

test('a start whose changes break the old version needs consent, because nothing would undo them', () => {
  const breaks = ['the column notes.text is gone'];
  assert.equal(whyNoWayBack(sealed, undefined), null);
  assert.partialDeepStrictEqual(questionsOf(whyNoWayBack(sealed, breaks)), [{ consent: 'no-undo' }]);
  assert.equal(whyNoWayBack({ ...sealed, request: { kind: 'up', ref: null, accept: ['no-undo'] } }, breaks), null);
});
