import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import type { StateOf } from '../../records/transaction.ts';
import { INCUMBENT, NOW, OLD, rows, TARGET, transaction } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { follow, refusedWith, written } from '../testing/follow.ts';
import { GATED } from '../testing/stopping.ts';

const leave = (more: Partial<StateOf<'stopping'>> = {}) =>
  transaction({ phase: 'stopping', plan: OLD.subject.plan, gone: false, ...more }, { request: { kind: 'leave' } });
const idle = { 'open-requests': 0, swap: { kind: 'busy', store: 'journal' } };
const kinds = (more: Partial<DeployEvidence>): string =>
  follow(leave(), { others: seen([]), ...more }, idle)
    .asked.map((key) => key.split(' ')[0])
    .join(' ');

test('requests are held and finish before the fence; a row that does not move leaves it to the stop', () => {
  assert.equal(kinds({}), 'hold-route empty-route open-requests relinquish swap end-process');
});

test('I1: a program that no epoch fences is seen gone', () => {
  const unechoed = TARGET.admitted && { ...TARGET.admitted, echoed: false };
  for (const more of [{ plans: GATED }, { target: { ...TARGET, admitted: unechoed } }]) {
    assert.equal(kinds(more), 'hold-route empty-route open-requests end-process swap');
  }
});

test('I1: a companion that was not seen gone may still write, so the whole tree is stopped', () => {
  const { launch } = OLD.plan;
  const worker = { name: 'w', program: launch.program, args: [], settleMs: 0, rehearsed: true };
  const companions = [{ ...worker, onExit: 'restart-process' }] as const;
  const plans = { [OLD.subject.plan]: { ...OLD.plan, launch: { ...launch, companions } } };
  const stop = { kind: 'stop-companions', activation: 'act-old', names: ['w'], graceMs: 0 } as const;
  const answers = refusedWith(stop, 'intake-uncertain');
  assert.equal(kinds({ plans, answers }), 'hold-route empty-route open-requests end-process swap');
});

test('once the row names nobody the service has left, before its program is asked to exit', () => {
  const { state } = written(leave(), { others: seen([]), rows: seen(rows(5, null)) }, idle);
  assert.ok(state.phase === 'stopping' && state.fenced === true && !state.gone);
});

test('a leave is marked as one, and keeps the request of an operator who took the target down', () => {
  const gone = leave({ gone: true, fenced: true });
  const { target } = written(gone);
  assert.deepEqual(
    [target?.admitted, target?.down?.left, target?.down?.last?.release],
    [null, true, INCUMBENT.release],
  );
  const down = { last: OLD.subject, actor: 'bob', tenant: 'local', at: NOW };
  assert.equal(written(gone, { target: { ...TARGET, admitted: null, down } }).target, undefined);
});
