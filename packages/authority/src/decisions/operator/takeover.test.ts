import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { answered, CLAIM, laterBy, NEW, transaction } from '../../testing/samples.ts';
import { PLAN_DEADLINE_MS } from '../steps/deadline.ts';
import { follow, written } from '../testing/follow.ts';

const takeover = (confirm: string) => transaction({ phase: 'planned' }, { request: { kind: 'takeover', confirm } });
const planned = { plan: { plan: NEW.plan, fetchMs: 0 } };
const claim = seen({ ...CLAIM, fleet: 'away' });

test('I1: a takeover records consent to the exact foreign claim, only if the operator names its owner', () => {
  const [record] = written(takeover('away/app'), { claim }, planned).extra ?? [];
  assert.ok(record?.kind === 'takeover');
  assert.deepEqual(record.value?.claim, { fleet: 'away', target: 'app', stateId: 'app-state', highestEpoch: 5 });
  const { result, extra } = written(takeover('home/app'), { claim }, planned);
  assert.deepEqual([result?.refusal?.code, extra], ['takeover-not-confirmed', undefined]);
});

test('I10: a takeover waits for an unreadable claim, and is rejected at its deadline', () => {
  const unread = { claim: unknown('no permission'), answers: answered([{ kind: 'plan', ref: null }, planned.plan]) };
  assert.equal(follow(takeover('away/app'), unread).decision.kind, 'wait');
  const { result } = written(takeover('away/app'), { ...unread, now: laterBy(PLAN_DEADLINE_MS) });
  assert.equal(result?.refusal?.code, 'claim-unreadable');
});
