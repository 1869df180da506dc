import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canonicalJson } from '@idunn/kernel';
import { transactionSchema } from '../../records/transaction.ts';
import { NOW, TARGET, transaction } from '../../testing/samples.ts';
import { SECURITY } from '../testing/revocation.ts';
import { beginForcedStop, isForcedStop } from './forced-stop.ts';

test('the down of a revoked build takes the target beside its queue, and waits for whoever owns it', () => {
  const free = { ...TARGET, takenBy: null, restart: null, queue: ['tx-building'] };
  const { transaction: down, target } = beginForcedStop(free, 'tx-2', SECURITY, NOW) ?? assert.fail();
  assert.deepEqual([down.state.phase, target.takenBy, target.queue], ['stopping', 'tx-2', ['tx-building']]);
  assert.deepEqual(
    [isForcedStop(down), isForcedStop(transaction(down.state, { request: down.request }))],
    [true, false],
  );
  for (const owned of [{ takenBy: 'tx-1' }, { restart: 'tx-1' }]) {
    assert.equal(beginForcedStop({ ...free, ...owned }, 'tx-2', SECURITY, NOW), null);
  }
});

test('I13: a long reason is cut into text that the store takes', () => {
  const by = { ...SECURITY, reason: `x${'😀'.repeat(300)}` };
  const begun = beginForcedStop({ ...TARGET, takenBy: null, restart: null }, 'tx-2', by, NOW) ?? assert.fail();
  assert.doesNotThrow(() => canonicalJson(transactionSchema.parse(begun.transaction)));
});
