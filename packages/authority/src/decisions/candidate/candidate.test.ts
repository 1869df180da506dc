import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CANDIDATE, laterBy, NEW, transaction } from '../../testing/samples.ts';
import { follow, refusedWith, written } from '../testing/follow.ts';

const { subject } = NEW;
const publishing = transaction({ phase: 'expected-published', subject });

test('I4, I6: Expected is acknowledged first, and the activation’s id is recorded before anything is minted', () => {
  assert.deepEqual(follow(publishing).asked, [`publish-expected ${subject.incarnation}`]);
  const { state, extra } = written(publishing);
  assert.deepEqual(state, { phase: 'activation-issued', subject, launch: { step: 'issued', id: 'act-fresh' } });
  assert.partialDeepStrictEqual(extra, [{ kind: 'activation', id: 'act-fresh' }]);
  assert.deepEqual(follow(transaction(state), {}, { mint: CANDIDATE.document }).asked, [
    'prepare-lease',
    'mint act-fresh',
  ]);
});

test('an Expected that is not acknowledged in time aborts the deployment, which remembers what to withdraw', () => {
  const answers = refusedWith({ kind: 'publish-expected', subject }, 'observer-unreachable');
  const { state } = written(publishing, { answers, now: laterBy(NEW.plan.deadlines.startMs) });
  assert.partialDeepStrictEqual(state, { phase: 'aborting', subject, why: { code: 'observer-unreachable' } });
});
