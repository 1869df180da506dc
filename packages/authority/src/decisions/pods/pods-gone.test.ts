import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { OLD, TARGET, transaction } from '../../testing/samples.ts';
import { follow } from '../testing/follow.ts';
import { IN_CLUSTER } from '../testing/pods.ts';

const down = transaction({ phase: 'stopping', plan: OLD.subject.plan, gone: false }, { request: { kind: 'down' } });
const answers = { 'open-requests': 0, 'end-process': { kind: 'parent-gone' } };
const behind = (...queued: string[]) =>
  follow(down, { ...IN_CLUSTER, others: seen([]), target: { ...TARGET, queue: [down.id, ...queued] } }, answers)
    .decision;

test('K4: down waits for a pod on a lost node, and gives way to the next command with a warning', () => {
  const [alone, followed] = [behind(), behind('tx-next')];
  assert.equal(alone.kind === 'wait' && alone.incident, 'pods-not-gone');
  assert.match(String(followed.kind === 'persist' && followed.warnings), /may still run/);
});
