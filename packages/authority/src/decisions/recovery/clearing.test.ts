import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, refusal } from '@idunn/kernel';
import { withoutLease } from '../../model/replica-plan.ts';
import { replicaOf } from '../../records/replica.ts';
import type { StateOf } from '../../records/transaction.ts';
import { CANDIDATE, INCUMBENT, laterBy, NEW, NOW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { UNREAD_SLOT } from '../steps/evidence.ts';
import { follow, written } from '../testing/follow.ts';

const why = refusal('candidate-exited', 'It ended.');
const aborting = (more: Partial<StateOf<'aborting'>> = {}) =>
  transaction({
    phase: 'aborting',
    outcome: 'aborted',
    why,
    subject: NEW.subject,
    launch: CANDIDATE,
    gone: true,
    withdraw: null,
    ...more,
  });
const withdrawn = `withdraw-expected ${NEW.subject.incarnation}`;

test('I4, I7: an aborted deployment withdraws everything that it published before it ends', () => {
  assert.deepEqual(follow(aborting()).asked, ['demote act-new', withdrawn, 'retire act-new']);
  const { incarnation, revision } = INCUMBENT;
  assert.deepEqual(written(aborting()).result, { outcome: 'aborted', incarnation, revision, refusal: why });
});

test('I4: a deployment that is aborted before its launch withdraws its Expected too', () => {
  assert.deepEqual(follow(aborting({ launch: null })).asked, [withdrawn]);
  assert.deepEqual(follow(aborting({ launch: null, subject: null })).asked, []);
});

test('I7: an abort of the incumbent’s own build keeps Expected, and restores the activation if it still runs', () => {
  const same = aborting({ subject: OLD.subject });
  assert.deepEqual(follow(same).asked, ['demote act-new', 'publish-activation act-old', 'retire act-new']);
  const slots = { 'act-old': { ...UNREAD_SLOT, process: absent } };
  assert.deepEqual(follow(same, { slots }).asked, ['demote act-new', 'retire act-new']);
  assert.deepEqual(follow(aborting({ subject: OLD.subject, launch: null })).asked, []);
});

test('I7: the incumbent and the router go on before the candidate is stopped', () => {
  const begun = aborting({ gone: false, withdraw: { activation: 'act-old', requestId: 'req-1' } });
  assert.deepEqual(follow(begun).asked, ['withdraw act-old req-1', 'release-route', 'end-process act-new']);
  assert.deepEqual(written(begun).state, { ...begun.state, gone: true });
});

test('I1: the exit of the parent is not enough for a program that ran before its grant', () => {
  const parentGone = { 'end-process': { kind: 'parent-gone' } };
  const early = aborting({ gone: false, why: refusal('ran-before-grant', 'It ran.') });
  assert.equal(follow(early, {}, parentGone).decision.kind, 'wait');
  assert.equal(follow(aborting({ gone: false }), {}, parentGone).decision.kind, 'persist');
});

test('I9: an activation that was never minted needs no proof of its end', () => {
  const unknown = { 'end-process': { kind: 'unknown', because: 'its directory is missing' } };
  const refused = aborting({ gone: false, launch: { step: 'issued', id: 'act-new' } });
  assert.equal(follow(refused, {}, unknown).decision.kind, 'persist');
  assert.equal(follow(aborting({ gone: false }), {}, unknown).decision.kind, 'wait');
});

test('a displaced replica is stopped and withdrawn when its requests have ended, or at the deadline', () => {
  const admitted = {
    ...replicaOf(NEW.subject, CANDIDATE, 5, true),
    transaction: 'tx-1',
    admittedAt: NOW,
    runningSince: NOW,
  };
  const draining = transaction({ phase: 'draining', admitted, leaving: [INCUMBENT] });
  const target = { ...TARGET, admitted, retained: [] };
  const count = `open-requests ${INCUMBENT.incarnation}`;
  const cleared = [
    'end-process act-old',
    'demote act-old',
    `withdraw-expected ${INCUMBENT.incarnation}`,
    'retire act-old',
  ];
  assert.deepEqual(follow(draining, { target }, { 'open-requests': 2 }).asked, [count]);
  assert.deepEqual(follow(draining, { target }, { 'open-requests': 0 }).asked, [count, ...cleared]);
  assert.deepEqual(follow(draining, { target, now: laterBy(OLD.plan.drainMs) }).asked, cleared);
  const rollingBack = { target: { ...target, retained: [INCUMBENT.release] }, now: laterBy(OLD.plan.drainMs) };
  assert.deepEqual(follow(draining, rollingBack).asked, cleared.toSpliced(2, 1), 'a rollback needs its Expected');
});

test('I1: the exit of the parent is not enough for a further replica that shares files', () => {
  const state = { ...(NEW.plan.state ?? assert.fail()), sharedWriters: {} };
  const plans = { [OLD.subject.plan]: OLD.plan, [NEW.subject.plan]: withoutLease({ ...NEW.plan, state }) };
  const after = (kind: string) =>
    follow(aborting({ gone: false }), { plans }, { 'end-process': { kind } }).decision.kind;
  assert.deepEqual([after('parent-gone'), after('gone')], ['wait', 'persist']);
});
