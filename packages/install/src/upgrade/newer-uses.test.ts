import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyRecordsStay, whyTooOld } from './newer-uses.ts';

test('the refusal names every newer use, and each way out once', () => {
  assert.equal(whyTooOld('0.2.0', []), null);
  const why = whyTooOld(
    '0.2.0',
    ['app', 'db'].map((what) => ({ what, remedy: 'Move it.' })),
  );
  assert.ok(why?.ok === false);
  assert.match(`${why.refusal.reason} ${why.refusal.remedy}`, /app; db\..*first:\n {2}Move it\.$/);
});

test('I1: records from before a move are not restored', () => {
  assert.equal(whyRecordsStay('0.2.0', ['shop backup.taken']), null);
  assert.equal(whyRecordsStay('0.2.0', ['shop backup.taken', 'shop move.done'])?.ok, false);
});
