import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { laterBy } from '../../testing/samples.ts';
import { flipped, flipTo, PLAN } from '../testing/sites.ts';
import { chooseFlip, withFlip } from './flips.ts';

const target = flipped(flipTo('tx-c3'), flipTo('tx-b2'), flipTo('tx-a1'));
const after = (...given: Parameters<typeof flipTo>): string =>
  withFlip(target, flipTo(...given), PLAN)
    .map(({ directory }) => directory)
    .join(' ');

test('F4: a new flip displaces the oldest, but neither a rollback nor an unfinished flip does', () => {
  assert.equal(after('tx-d4'), 'tx-d4 tx-c3 tx-b2');
  assert.equal(after('tx-a1', { flippedAt: laterBy(-86_400_000) }), 'tx-a1 tx-c3 tx-b2');
  assert.equal(after('tx-d4', { unfinished: refusal('site-flip-unfinished', 'no') }), 'tx-d4 tx-c3 tx-b2 tx-a1');
});

test('a rollback goes to the flip before, or to the one that is named', () => {
  const chosen = [null, 'tx-a', 'a1', 'commit-of-tx-a1', 'commit-of', 'tx-z'].map((to) => chooseFlip(target, to));
  assert.deepEqual(
    chosen.map((one) => (one.ok ? one.value.directory : one.refusal.code)),
    ['tx-b2', 'tx-a1', 'tx-a1', 'tx-a1', 'rollback-ambiguous', 'release-not-retained'],
  );
});
