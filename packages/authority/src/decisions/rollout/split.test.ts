import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent } from '@idunn/kernel';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, NEW, TARGET } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import { planOf } from '../steps/evidence.ts';
import { warming } from '../testing/before-fence.ts';
import { inStage, pollIn, RECORD, recordIn, rolling } from '../testing/rollout.ts';
import { atSplit, whyNoSplit } from './split.ts';

const SPLITTING: TransactionRecord = { ...warming, request: { kind: 'up', ref: null, split: 20 } };

test('a split needs no policy, and takes neither stages nor rules from one', () => {
  for (const more of [{ policy: absent }, {}]) {
    const { isSplit, share, rules } = recordIn(decide(SPLITTING, evidence(rolling(null, more))));
    assert.deepEqual([isSplit, share, rules.stages.length, rules.pass], [true, 20, 1, null]);
  }
});

test('only the share of a split is kept without renewals', () => {
  assert.equal(pollIn(inStage(atSplit(RECORD, 30))).order?.isKept, true);
  assert.equal(pollIn(inStage({})).order?.isKept, undefined);
});

test('I1: the plans refuse a split of one writer, and of a service without a live version', () => {
  const codeIn = (e: ReturnType<typeof evidence>) => whyNoSplit(SPLITTING, e, planOf(e, NEW.subject.plan))?.code;
  assert.equal(codeIn(evidence()), 'rollout-one-writer');
  assert.equal(codeIn(evidence(rolling(null))), undefined);
  assert.equal(codeIn(evidence({ ...rolling(null), target: { ...TARGET, admitted: null } })), 'rollout-unsupported');
});

test('where stages would be skipped, a split does not go on to the handover', () => {
  const admitted = TARGET.admitted && { ...TARGET.admitted, incarnation: NEW.subject.incarnation };
  const next = decide(SPLITTING, evidence({ ...rolling(null), target: { ...TARGET, admitted } }));
  assert.equal(next.kind === 'act' && next.effect.kind, 'diagnosis');
});
