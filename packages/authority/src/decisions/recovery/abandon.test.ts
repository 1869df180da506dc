import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { answered, buildOf, CANDIDATE, HANDOVER, NEW, OLD, rows, TARGET, transaction } from '../../testing/samples.ts';
import type { Effect } from '../steps/effects.ts';
import { dead, effectOf, late, never, oldAlive, polite, step, torn } from '../testing/handover.ts';

test('I7: before anything moved a dead candidate is given up and the incumbent told to go on', () => {
  const slots = { 'act-old': oldAlive, 'act-new': dead };
  const diagnosis: Effect = { kind: 'diagnosis', activation: 'act-new', correlation: null };
  const decision = step({
    slots,
    answers: answered([diagnosis, { exit: null, log: ['boom'], presence: null, reading: 'answered 503' }]),
  });
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'aborting');
  assert.deepEqual(decision.state.withdraw, { activation: 'act-old', requestId: 'req-1' });
  assert.deepEqual(decision.state.why.detail, { log: ['boom'], presence: null, probe: 'answered 503' });
});

test('past its deadline after the fence the deployment returns under the next epoch', () => {
  const decision = step(late);
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'returning');
  assert.equal(decision.state.why.code, 'candidate-never-active');
  assert.deepEqual(decision.state.passage?.move, {
    from: { epoch: 5, activation: 'act-new' },
    to: { epoch: 6, activation: 'act-old' },
  });
});

test('I6, I9: with rows of several stores unread at the deadline nothing begins in the middle of a move', () => {
  const stores = OLD.plan.state?.stores ?? [];
  const state = { ...(NEW.plan.state ?? never()), stores: [...stores, ...stores] };
  const plans = { [OLD.subject.plan]: OLD.plan, [NEW.subject.plan]: { ...NEW.plan, state } };
  const unread = { ...late, rows: unknown('I/O error'), plans };
  const told = step(unread);
  assert.ok(told.kind === 'persist' && told.state.phase === 'incumbent-fenced' && told.state.stuck !== null);
  assert.equal(told.result?.outcome, 'operator-required');
  const target = { ...TARGET, takenBy: 'tx-1', queue: ['tx-1', 'tx-2'] };
  assert.equal(step({ ...unread, target }, transaction(told.state)).kind, 'wait', 'whoever is behind it waits');
  const astray = { ...unread, rows: seen(rows(9, 'act-stranger')), target };
  assert.equal(effectOf(astray, transaction(told.state)), 'end-process', 'rows that agree are no half of a move');
  const moving = { ...unread, rows: torn('act-new', null), target, answers: polite };
  assert.equal(effectOf(moving, transaction(told.state)), 'swap');
});

test('the way back is barred where the incumbent does not accept what the candidate may have written', () => {
  const next = buildOf('new', 'events-v2');
  const handover = { ...HANDOVER.passage, successor: { subject: next.subject, launch: CANDIDATE } };
  const decision = step(
    { ...late, plans: { [OLD.subject.plan]: OLD.plan, [next.subject.plan]: next.plan } },
    transaction({ ...HANDOVER, passage: handover }),
  );
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'incumbent-fenced');
  assert.equal(decision.result?.outcome, 'operator-required');
  assert.match(decision.state.stuck?.remedy ?? '', /events-v2/);
});
