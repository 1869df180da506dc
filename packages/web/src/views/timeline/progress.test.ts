import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventAnswer, TransactionAnswer } from '@idunn/client';
import { withdrawalsOf, withEvent } from './progress.ts';

const at = (ms: number): string => new Date(ms).toISOString();
const phase = (name: string, ms: number, tookMs: number | null = null) =>
  ({ event: 'phase', phase: name, at: at(ms), tookMs, note: null }) as EventAnswer;
const wait = { event: 'wait', wait: { what: 'a freeze', since: at(0), until: null, remedy: '' } } as EventAnswer;
const queued = { phases: [], waitingOn: null, result: null } as unknown as TransactionAnswer;

test('a late or repeated event changes nothing', () => {
  const tx = [phase('planned', 0), phase('planned', 9, 300), phase('sealed', 300), wait].reduce(withEvent, queued);
  assert.deepEqual(
    tx.phases.map(({ tookMs }) => tookMs),
    [300, null],
  );
  assert.deepEqual(withEvent(tx, phase('planned', 0)), tx);
});

test('cancel is offered before the fence, and expire from warming until the route is observed', () => {
  const phases = ['queued', 'sealed', 'warming', 'incumbent-fenced', 'route-observed', 'draining', 'returning'];
  assert.deepEqual(
    phases.map((name) => withdrawalsOf({ kind: 'deploy', phase: name }).join()),
    ['cancel', 'cancel', 'cancel,expire', 'expire', 'expire', '', ''],
  );
  assert.deepEqual(withdrawalsOf({ kind: 'continuity', phase: 'candidate-started' }), ['expire']);
});
