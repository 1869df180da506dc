import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, type Moment, refusal, seen, unknown } from '@idunn/kernel';
import { noContinuity } from '../../records/continuity.ts';
import { correlation, FREEZE, INCUMBENT, laterBy, NOW, OLD, rows, TARGET } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { Effect } from '../steps/effects.ts';
import { NOT_READ } from '../steps/evidence.ts';
import { dead, evidence } from '../testing/continuity.ts';
import { decideContinuity } from './continuity.ts';
import type { ContinuityEvidence } from './restart-steps.ts';

test('I9: a dead replica is restarted by a transaction of its own, which locks the target', () => {
  const decision = decideContinuity(dead());
  assert.ok(decision.kind === 'persist' && decision.begin !== null);
  const { transaction, target } = decision.begin;
  assert.deepEqual(target, { takenBy: 'tx-fresh', restart: 'tx-fresh' });
  assert.deepEqual(transaction.request, { kind: 'continuity', cause: 'died' });
  assert.deepEqual([decision.record.streak, decision.record.issued], [1, [INCUMBENT.document.activation, 'act-fresh']]);
});

test('I9: that it was restarted too often stays told, whatever the next restart waits for', () => {
  const demotion: Effect = { kind: 'demote', incarnation: INCUMBENT.incarnation, activation: 'act-old' };
  const outcome = { ok: false, refusal: refusal('observer-busy', 'not now') } as const;
  const answers = { [effectKey(demotion)]: { effect: demotion, outcome, atMs: NOW.monotonicMs, attempts: 1 } };
  const charged = Array.from({ length: 6 }, () => NOW);
  const record = { ...noContinuity('app'), assessed: 'act-old', charged };
  const codes = (e: ContinuityEvidence): readonly string[] => {
    const decision = decideContinuity({ ...e, record });
    return decision.kind === 'rest' ? decision.concerns.map(({ code }) => code) : [decision.kind];
  };
  assert.deepEqual(codes(dead({ answers, correlation: seen(correlation(OLD, 'act-old')) })), ['restarted-too-often']);
  assert.deepEqual(codes(dead({ hold: seen(FREEZE) })).slice(0, 1), ['restarted-too-often']);
  assert.deepEqual(codes(evidence({ process: unknown('no answer') })).slice(0, 1), ['restarted-too-often']);
});

test('F29: a wait of another boot begins anew', () => {
  const earlier = { ...NOW, bootId: 'boot-0' };
  const record = { ...noContinuity('app'), streak: 2, assessed: 'act-old', anchor: earlier };
  const admittedIn = (admittedAt: Moment) => {
    const admitted = { ...INCUMBENT, transaction: 'tx-0', admittedAt, runningSince: NOW };
    return decideContinuity(dead({ record, now: laterBy(60_000), target: { ...TARGET, queue: [], admitted } }));
  };
  const decision = admittedIn(earlier);
  assert.ok(decision.kind === 'persist' && decision.begin === null);
  assert.deepEqual(decision.record.anchor, laterBy(60_000));
  const ofAnother = admittedIn(NOW);
  assert.ok(ofAnother.kind === 'persist' && ofAnother.begin !== null, 'admitted since the reboot: nothing is owed');
});

test('I5: a refused demotion defers the attempt with a record, and is asked again after the wait', () => {
  const effect = { kind: 'demote', incarnation: INCUMBENT.incarnation, activation: 'act-old' } as const;
  const outcome = { ok: false, refusal: refusal('activation-not-current', 'another one is') } as const;
  const answers = { [effectKey(effect)]: { effect, outcome, atMs: NOW.monotonicMs, attempts: 1 } };
  const projected = seen(correlation(OLD, 'act-old'));
  assert.deepEqual(decideContinuity(dead({ correlation: projected })), { kind: 'act', effect });
  const deferred = decideContinuity(dead({ correlation: projected, answers }));
  assert.ok(deferred.kind === 'persist' && deferred.begin === null);
  assert.equal(deferred.record.deferral?.code, 'activation-not-current');
  const { record } = deferred;
  assert.equal(decideContinuity(dead({ correlation: projected, answers, record, now: laterBy(4_000) })).kind, 'rest');
  assert.deepEqual(decideContinuity(dead({ correlation: projected, answers, record, now: laterBy(5_000) })), {
    kind: 'act',
    effect,
  });
});

test('I1, I9: what held the last restart is an open incident until it ends, also while the next one waits', () => {
  const record = { ...noContinuity('app'), streak: 3, assessed: 'act-old', anchor: NOW };
  const unissued = { issued: false, found: NOT_READ };
  const told = (more: Partial<ContinuityEvidence>) => {
    const decision = decideContinuity(dead({ record, ...more }));
    if (decision.kind !== 'rest') return decision;
    const { concerns, wakeAtMs, attemptAtMs } = decision;
    return [concerns.map(({ code }) => code), wakeAtMs === attemptAtMs];
  };
  assert.deepEqual(told({ rows: NOT_READ }), { kind: 'look', at: 'rows' });
  const stranger = seen(rows(7, 'act-newer'));
  assert.deepEqual(told({ rows: stranger, holder: unissued }), [
    ['lease-row-unexpected', 'admitted-process-lost'],
    false,
  ]);
  const left = { issued: true, found: absent };
  assert.deepEqual(told({ rows: stranger, holder: left }), [['admitted-process-lost'], true], 'ours, and gone');
  assert.deepEqual(told({ rows: unknown('the disk is busy') }), [
    ['lease-row-unreadable', 'admitted-process-lost'],
    false,
  ]);
  assert.deepEqual(told({}), [['admitted-process-lost'], true]);
});

test('I5: an activation that none of its transactions issued is never adopted and never demoted', () => {
  const projected = { activation: 'act-foreign', issued: false };
  const decision = decideContinuity(dead({ correlation: seen(correlation(OLD, 'act-foreign')), projected }));
  assert.ok(decision.kind === 'rest');
  assert.equal(decision.concerns[0]?.code, 'projection-foreign');
  assert.match(decision.wait?.remedy ?? '', /idunn takeover app --confirm act-foreign/);
});

test('I9: an activation that a rollback launched is demoted by name, though continuity never began it', () => {
  const told = seen(correlation(OLD, 'act-returned'));
  assert.deepEqual(decideContinuity(dead({ correlation: told })), { kind: 'look', at: 'projected' });
  const decision = decideContinuity(
    dead({ correlation: told, projected: { activation: 'act-returned', issued: true } }),
  );
  assert.ok(decision.kind === 'act' && decision.effect.kind === 'demote');
  assert.equal(decision.effect.activation, 'act-returned');
  const other = { activation: 'act-earlier', issued: true };
  assert.deepEqual(decideContinuity(dead({ correlation: told, projected: other })), { kind: 'look', at: 'projected' });
});
