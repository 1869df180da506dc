import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { INCUMBENT, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { follow, refusedWith, written } from '../testing/follow.ts';

const request = { kind: 'down' } as const;
const planned = transaction({ phase: 'planned' }, { request });
const stopping = transaction({ phase: 'stopping', plan: OLD.subject.plan, gone: false }, { request });
const alone = { others: seen([]) };
const idle = { 'open-requests': 0 };

test('I6: the target is taken before anything is done to it', () => {
  const { asked, decision } = follow(planned);
  assert.ok(decision.kind === 'persist');
  assert.deepEqual([asked, decision.state.phase, decision.target], [[], 'stopping', { takenBy: planned.id }]);
});

test('a restart is asked to give way, and then waited for', () => {
  const target = { ...TARGET, takenBy: 'tx-0', restart: 'tx-0' };
  assert.deepEqual(written(planned, { target }).target, { awaitedBy: planned.id });
  assert.equal(follow(planned, { target: { ...target, awaitedBy: planned.id } }).decision.kind, 'wait');
});

test('I12: the route is emptied and open requests end before the process is stopped', () => {
  const { asked, decision } = follow(stopping, alone, idle);
  assert.deepEqual(asked, ['empty-route', `open-requests ${INCUMBENT.incarnation}`, 'end-process act-old']);
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'stopping' && decision.state.gone);
  assert.ok(!follow(stopping, alone, { 'open-requests': 2 }).asked.includes('end-process act-old'));
});

test('an unreachable proxy does not keep the process running, but the stop is not complete without it', () => {
  const answers = refusedWith({ kind: 'empty-route', plan: OLD.subject.plan }, 'router-unreachable', 5);
  const { asked, decision } = follow(stopping, { ...alone, answers }, idle);
  assert.deepEqual([asked.at(-1), decision.kind], ['end-process act-old', 'wait']);
});

test('I10: an unrecorded launch is stopped too, and nothing counts as gone that was not seen gone', () => {
  const { asked } = follow(stopping, { others: seen([{ activation: 'act-lost', pid: 7 }]) }, idle);
  assert.deepEqual(asked.slice(-2), ['end-process act-lost', 'retire act-lost']);
  assert.equal(follow(stopping, { others: unknown('a ticket is damaged') }, idle).decision.kind, 'wait');
  const unseen = { ...idle, 'end-process': { kind: 'unknown', because: 'it outlives SIGKILL' } };
  assert.equal(follow(stopping, alone, unseen).decision.kind, 'wait');
});
