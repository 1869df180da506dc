import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, type Code, seen } from '@idunn/kernel';
import { CLAIM, laterBy, NEW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { UNREAD_SLOT } from '../steps/evidence.ts';
import { abortOf, follow, refusedWith, written } from '../testing/follow.ts';

const planned = transaction({ phase: 'planned' });

test('a foreign claim rejects the deployment before anything is built', () => {
  const claim = seen({ ...CLAIM, fleet: 'away' });
  const { result } = written(planned, { claim }, { plan: { plan: NEW.plan, fetchMs: 0 } });
  assert.deepEqual([result?.outcome, result?.refusal?.code], ['rejected', 'foreign-claim']);
});

test('the admitted plan waits for its restart, and is deployed again if none begins or its secrets changed', () => {
  const slots = { 'act-old': { ...UNREAD_SLOT, process: absent } };
  const plan = { plan: OLD.plan, fetchMs: 0 };
  const later = { slots, now: laterBy(500) };
  assert.equal(follow(planned, { slots }, { plan }).decision.kind, 'wait');
  assert.equal(follow(planned, { ...later, target: { ...TARGET, restart: 'tx-2' } }, { plan }).decision.kind, 'wait');
  assert.equal(written(planned, later, { plan }).state.phase, 'materialized');
  assert.equal(written(planned, { slots }, { plan: { ...plan, otherSecrets: true } }).state.phase, 'materialized');
});

test('a build is retried only after a driver fault', () => {
  const { plan } = NEW.subject;
  const building = transaction({ phase: 'sealed', plan, subject: null });
  const after = (code: Code) => ({ answers: refusedWith({ kind: 'seal', plan }, code) });
  assert.equal(follow(building, after('driver-fault')).decision.kind, 'wait');
  assert.equal(abortOf(building, after('store-busy')), 'aborted: store-busy');
});

test('the admitted commit is the admitted plan, whether it was named or is the head of the ref', () => {
  const slots = { 'act-old': { ...UNREAD_SLOT, process: absent } };
  const named = { ...OLD.plan, source: { ...OLD.plan.source, selection: 'pinned-object' } };
  assert.equal(follow(planned, { slots }, { plan: { plan: named, fetchMs: 0 } }).decision.kind, 'wait');
  assert.equal(
    written(planned, { slots }, { plan: { plan: { ...named, drainMs: 1 }, fetchMs: 0 } }).state.phase,
    'materialized',
  );
});
