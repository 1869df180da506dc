import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { HANDOVER, NEW, OLD, rows, transaction } from '../../testing/samples.ts';
import { warming } from '../testing/before-fence.ts';
import { abortOf, written } from '../testing/follow.ts';
import { barring } from '../testing/revocation.ts';

test('I13: before its fence a candidate is aborted as soon as it is retired or revoked', () => {
  assert.equal(abortOf(warming, barring(NEW, 'retired')), 'aborted: release-retired');
  assert.equal(abortOf(warming, barring(NEW, 'revoked')), 'aborted: release-revoked');
});

test('I13: a revoked candidate that has the lease gives it back, but not to a revoked incumbent', () => {
  const moved = { rows: seen(rows(5, 'act-new')) };
  const { state } = written(transaction(HANDOVER), { ...moved, ...barring(NEW, 'revoked') });
  assert.equal(state.phase, 'returning');
  const { result, target } = written(transaction(state), { ...moved, ...barring(OLD, 'revoked') });
  assert.deepEqual(
    [result?.outcome, result?.refusal?.code, target?.takenBy],
    ['operator-required', 'release-revoked', null],
  );
});
