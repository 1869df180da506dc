import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FurtherReplica } from '../../ports/replica-port.ts';
import { evidence, INCUMBENT, laterBy, NOW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import { wait } from '../steps/decision.ts';

const first = { ...INCUMBENT, transaction: 'tx-0', admittedAt: NOW, runningSince: NOW };
const target = { ...TARGET, admitted: first, scale: { count: 3, bound: 3, highest: 3 } };
const further = (replica: number, admittedAt = laterBy(1)): FurtherReplica => ({
  replica,
  record: { ...TARGET, admitted: { ...first, admittedAt } },
  order: null,
  waitsOn: null,
});
const step = (...replicas: FurtherReplica[]) =>
  decide(
    transaction({ phase: 'scaling', plan: OLD.subject.plan, outcome: 'admitted', all: false }),
    evidence({ target, replicas }),
  );

test('a replica that was admitted before the first one is replaced, though it has the same release', () => {
  const same = step(further(2), further(3));
  assert.ok(same.kind === 'persist' && same.leaves === 'end');
  const older = step(further(2), further(3, laterBy(-1)));
  assert.ok(older.kind === 'act' && older.effect.kind === 'order-replica');
  assert.deepEqual([older.effect.replica, older.effect.order.kind], [3, 'replicate']);
});

test('the next replica waits until the old process of the one before it is gone', () => {
  const order = transaction({ phase: 'draining', admitted: INCUMBENT, leaving: [INCUMBENT] });
  const next = step({ ...further(2), order }, { ...further(3), record: null });
  assert.ok(next.kind === 'wait');
  assert.equal(next.what, 'replica 2');
});

test('the command shows the deadline of what its replica waits on', () => {
  const order = transaction({ phase: 'draining', admitted: INCUMBENT, leaving: [INCUMBENT] });
  const next = step({ ...further(2), order, waitsOn: wait('requests to end', 'nothing', { untilMs: 9_000 }) });
  assert.ok(next.kind === 'wait');
  assert.deepEqual([next.what, next.untilMs], ['replica 2: requests to end', 9_000]);
});
