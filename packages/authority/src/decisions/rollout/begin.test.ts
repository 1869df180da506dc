import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent } from '@idunn/kernel';
import { alive, evidence, NEW, TARGET } from '../../testing/samples.ts';
import { old, step } from '../testing/before-fence.ts';
import { RECORD, recordIn, rolling } from '../testing/rollout.ts';

const phaseAfter = (...given: Parameters<typeof step>) => {
  const decision = step(...given);
  return decision.kind === 'persist' ? decision.state.phase : decision.kind;
};

test('I6: the record comes before the first share', () => {
  assert.deepEqual(recordIn(step(rolling(null))), RECORD);
});

test('without a policy, or beside its own incarnation, a deployment goes on to its handover', () => {
  assert.equal(phaseAfter(rolling(null, { policy: absent })), 'incumbent-fenced');
  const admitted = TARGET.admitted && { ...TARGET.admitted, incarnation: NEW.subject.incarnation };
  assert.equal(phaseAfter({ ...rolling(null), target: { ...TARGET, admitted } }), 'incumbent-fenced');
});

test('a dead incumbent skips the stages only if its restart has to wait', () => {
  const slots = { ...evidence().slots, 'act-old': alive(old, { process: absent }) };
  assert.equal(recordIn(step({ ...rolling(null), slots })).stage, 1);
  const skipped = step({ ...rolling(null, { restartWaits: true }), slots });
  assert.ok(skipped.kind === 'persist' && skipped.staging === 'skipped' && skipped.rollout === undefined);
});
