import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { answered, laterBy, NEW, rows, transaction } from '../../testing/samples.ts';
import { PLAN_DEADLINE_MS } from '../steps/deadline.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { admissionOf, servedBefore } from '../testing/admissions.ts';
import { follow, refusedWith, written } from '../testing/follow.ts';
import { whyNotWithdrawn } from './withdrawing.ts';

const tx = transaction({ phase: 'planned' }, { request: { kind: 'rollback', to: null } });
const target = servedBefore(admissionOf('new'));
const results = { plan: { plan: NEW.plan, fetchMs: 0 } };

function rejection(more: Partial<DeployEvidence>): string | undefined {
  const { result } = written(tx, { target, ...more }, results);
  assert.equal(result?.outcome, 'rejected');
  return result.refusal?.code;
}

test('a rollback enters sealed with the retained release, without source or build', () => {
  const { asked, decision } = follow(tx, { target }, results);
  assert.deepEqual(asked, ['plan']);
  assert.ok(decision.kind === 'persist');
  assert.deepEqual(decision.state, { phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });
});

test('F13: a release that is gone or changed, or has left the list, is rejected', () => {
  for (const code of ['release-missing', 'release-altered', 'grant-withdrawn'] as const) {
    assert.equal(rejection({ answers: refusedWith({ kind: 'plan', ref: null }, code) }), code);
  }
  assert.equal(rejection({ target: servedBefore() }), 'nothing-to-roll-back');
});

test('I10: the lease row’s schema is read first, and waited for while it cannot be', () => {
  const moved = Object.entries(rows(4, 'act-old')).map(([id, row]) => [id, { ...row, stateSchema: 'events-v2' }]);
  assert.equal(rejection({ rows: seen(Object.fromEntries(moved)) }), 'state-moved-on');
  const unread = { target, rows: unknown('locked') };
  assert.equal(follow(tx, unread, results).decision.kind, 'wait');
  const answers = answered([{ kind: 'plan', ref: null }, results.plan]);
  assert.equal(rejection({ ...unread, answers, now: laterBy(PLAN_DEADLINE_MS) }), 'lease-row-unreadable');
});

test('a rollback can be cancelled before its handover', () => {
  assert.equal(whyNotWithdrawn(tx, 'cancel'), null);
});
