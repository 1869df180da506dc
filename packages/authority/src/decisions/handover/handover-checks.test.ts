import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { laterBy, rows } from '../../testing/samples.ts';
import { autopsied, polite, step } from '../testing/handover.ts';

test('I10: a row that cannot be read moves nothing', () => {
  assert.equal(step({ rows: unknown('I/O error'), answers: polite }).kind, 'wait');
});

test('I1: a row that names a stranger is held, never overwritten', () => {
  assert.equal(step({ rows: seen(rows(9, 'act-stranger')), answers: polite }).kind, 'wait');
});

test('a deadline that passed before the fence advises another try, and no control group', () => {
  const decision = JSON.stringify(step({ now: laterBy(60_000), answers: autopsied }));
  assert.match(decision, /fence-not-proven.*Run the command again/);
  assert.doesNotMatch(decision, /control group/);
});
