import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, ok, seen, unknown } from '@idunn/kernel';
import { type ContinuityRecord, noContinuity } from '../../records/continuity.ts';
import { CANDIDATE, correlation, INCUMBENT, NEW, NOW, OLD, rows } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import { NOT_READ } from '../steps/evidence.ts';
import { dead, evidence } from '../testing/continuity.ts';
import { decideContinuity } from './continuity.ts';
import type { ContinuityEvidence } from './restart-steps.ts';

test('I1, I7: a spare that holds the lease already was launched by newer records: it is left alone', () => {
  const spare = { activation: 'act-spare', incarnation: INCUMBENT.incarnation, bootId: NOW.bootId };
  const restart = (more: Partial<ContinuityEvidence>) =>
    decideContinuity(dead({ record: { ...noContinuity('app'), spare }, rows: seen(rows(7, 'act-spare')), ...more }));
  assert.deepEqual(restart({ rows: NOT_READ }), { kind: 'look', at: 'rows' });
  for (const found of [seen(CANDIDATE.handle), unknown('the control group cannot be read')]) {
    const decision = restart({ holder: { issued: true, found } });
    assert.ok(decision.kind === 'rest' && decision.wakeAtMs !== null);
    assert.deepEqual(
      decision.concerns.map(({ code }) => code),
      ['lease-row-unexpected'],
    );
  }
  const over = restart({ holder: { issued: true, found: absent } });
  assert.ok(over.kind === 'persist' && over.begin?.activation?.activation === 'act-fresh', 'it was launched once');
  assert.deepEqual(over.record.spare, { ...spare, leaving: true }, 'ours until its row has moved, and no spare again');
  const projected = restart({
    holder: { issued: true, found: absent },
    correlation: seen(correlation(OLD, 'act-spare')),
  });
  assert.ok(projected.kind === 'act' && projected.effect.kind === 'demote', 'a spare is a launch of ours');
});

test('I1, I10: a spare is launched only where the row shows that nobody has launched it since', () => {
  const spare = { activation: 'act-spare', incarnation: INCUMBENT.incarnation, bootId: NOW.bootId };
  const launched = (more: Partial<ContinuityEvidence>) => {
    const decision = decideContinuity(dead({ record: { ...noContinuity('app'), spare }, ...more }));
    assert.ok(decision.kind === 'persist' && decision.begin !== null);
    return [decision.begin.activation?.activation, decision.record.spare];
  };
  assert.deepEqual(launched({}), ['act-spare', null]);
  assert.deepEqual(launched({ rows: seen(rows(0, null)) }), ['act-spare', null]);
  for (const shown of [unknown('the disk is busy'), absent, seen(rows(7, 'act-stranger'))]) {
    assert.deepEqual(launched({ rows: shown, holder: { issued: false, found: NOT_READ } }), ['act-fresh', spare]);
  }
  assert.deepEqual(launched({ record: { ...noContinuity('app'), spare: { ...spare, leaving: true } } }), [
    'act-fresh',
    { ...spare, leaving: true },
  ]);
});

test('I6: a spare of another release goes durably before its directory does, and is none again', () => {
  const spare = { activation: 'act-spare', incarnation: NEW.subject.incarnation, bootId: NOW.bootId };
  const kept = (held: ContinuityRecord['spare'], more: Partial<ContinuityEvidence> = {}) =>
    decideContinuity(evidence({ record: { ...noContinuity('app'), spare: held }, ...more }));
  const going = kept(spare);
  assert.ok(going.kind === 'persist' && going.begin === null);
  assert.deepEqual(going.record.spare, { ...spare, leaving: true });
  const effect = { kind: 'retire', activation: 'act-spare' } as const;
  for (const incarnation of [NEW.subject.incarnation, INCUMBENT.incarnation]) {
    assert.deepEqual(kept({ ...spare, incarnation, leaving: true }), { kind: 'act', effect }, 'admitted again or not');
  }
  const answers = { [effectKey(effect)]: { effect, outcome: ok('done'), atMs: NOW.monotonicMs, attempts: 1 } };
  const gone = kept({ ...spare, leaving: true }, { answers });
  const fresh = { activation: 'act-fresh', incarnation: INCUMBENT.incarnation, bootId: NOW.bootId };
  assert.ok(gone.kind === 'persist');
  assert.deepEqual(gone.record.spare, fresh);
});

test('a spare with secrets is replaced once another process runs, whose values may be newer', () => {
  const plan = { ...OLD.plan, launch: { ...OLD.plan.launch, secrets: [{ name: 'token', storedFor: 'app' }] } };
  const spare = { activation: 'act-spare', incarnation: INCUMBENT.incarnation, bootId: NOW.bootId };
  const kept = (held: ContinuityRecord['spare']) =>
    decideContinuity(evidence({ plan, record: { ...noContinuity('app'), spare: held } }));
  const first = kept(null);
  assert.ok(first.kind === 'persist');
  assert.equal(first.record.spare?.beside, 'act-old');
  const minting = kept(first.record.spare);
  assert.ok(minting.kind === 'act' && minting.effect.kind === 'mint' && minting.effect.ahead === true);
  for (const older of [spare, { ...spare, beside: 'act-before' }]) {
    const going = kept(older);
    assert.ok(going.kind === 'persist');
    assert.deepEqual(going.record.spare, { ...older, leaving: true });
  }
});
