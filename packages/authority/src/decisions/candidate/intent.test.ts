import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { answered, CLAIM, NOW, PREPARED } from '../../testing/samples.ts';
import { plan, step } from '../testing/before-fence.ts';

test('the intent names the highest epoch of record, claim and row, plus one, and takes the target with it', () => {
  const decision = step({});
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'incumbent-fenced');
  assert.deepEqual(decision.state.passage.move, {
    from: { epoch: 4, activation: 'act-old' },
    to: { epoch: 5, activation: 'act-new' },
  });
  assert.deepEqual(decision.target, { takenBy: 'tx-1', highestEpoch: 5 });
  assert.deepEqual(decision.freeze, { phase: 'warming', record: null, admittedAt: NOW });
  const claimed = { kind: 'write-claim', plan, claim: { ...CLAIM, highestEpoch: 91 }, over: null } as const;
  const behind = step({
    claim: seen({ ...CLAIM, highestEpoch: 90 }),
    answers: { ...PREPARED, ...answered([claimed, 'written']) },
  });
  assert.ok(behind.kind === 'persist' && behind.state.phase === 'incumbent-fenced');
  assert.equal(behind.state.passage.move?.to.epoch, 91);
});
