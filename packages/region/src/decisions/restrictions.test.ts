import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { mergeRestriction } from './restrictions.ts';

const REVOKED = { text: 'revoked', strictness: 1 };
const ADMITTED = { text: 'admitted', strictness: 0 };

test('a member that has seen a restriction lifts it, and the others follow', () => {
  assert.equal(mergeRestriction(ADMITTED, REVOKED, digestBytes('revoked')), 'send');
  assert.equal(mergeRestriction(REVOKED, ADMITTED, digestBytes('revoked')), 'adopt');
  assert.equal(mergeRestriction(ADMITTED, ADMITTED, digestBytes('revoked')), 'same');
});

test('the stricter of two independent changes wins, also on a machine that has just joined', () => {
  for (const agreed of [null, digestBytes('older')]) {
    assert.equal(mergeRestriction(ADMITTED, REVOKED, agreed), 'adopt');
    assert.equal(mergeRestriction(REVOKED, ADMITTED, agreed), 'send');
    assert.equal(mergeRestriction({ ...REVOKED, text: 'revoked here' }, REVOKED, agreed), 'adopt');
  }
});

test('I10: a restriction that is missing on either side is copied from the other', () => {
  assert.equal(mergeRestriction(null, REVOKED, digestBytes('revoked')), 'adopt');
  assert.equal(mergeRestriction(REVOKED, null, digestBytes('revoked')), 'send');
});

test('neither of two policies that were edited independently is overwritten', () => {
  assert.equal(mergeRestriction({ text: 'a', strictness: null }, { text: 'b', strictness: null }, null), 'conflict');
});
