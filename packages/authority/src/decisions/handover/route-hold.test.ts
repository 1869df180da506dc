import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LONG_HOLD_MS } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import type { DeployState } from '../../records/transaction.ts';
import { answered, laterBy, NEW, OLD, TARGET } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { asked, atGate, GATED, gated, gone, hold, look, step } from '../testing/stopping.ts';
import { FINISH_MS, graceMs } from './route-hold.ts';

const inFlight: Effect = { kind: 'in-flight', route: 'app', incarnation: OLD.subject.incarnation };

test('F25, I1: behind a gate nobody is asked to relinquish: hold, let finish, end, look, move the row', () => {
  assert.equal(asked(), 'hold-route');
  assert.equal(asked([hold, 'held']), 'in-flight');
  assert.match(asked([hold, 'held'], [inFlight, 2]), /wait the requests that/);
  assert.equal(asked([hold, 'held'], [inFlight, 0]), 'end-process');
  assert.equal(asked([hold, 'held'], gone), 'observe-process');
  assert.equal(asked([hold, 'held'], gone, [look, atGate.observed]), 'swap');
});

test('F25, I12: open requests may finish while the route is held, but not after the hold has expired', () => {
  const stuck = refusal('lease-row-unreadable', 'It was stuck until now, and nobody renewed its hold.');
  const told = (inFlightAtMs: number, more: Partial<DeployEvidence> = {}): string => {
    const answers = answered([hold, 'held'], [inFlight, 0]);
    const known = answers[effectKey(inFlight)];
    assert.ok(known);
    const decision = step(
      {
        plans: GATED,
        now: laterBy(500),
        answers: { ...answers, [effectKey(inFlight)]: { ...known, atMs: inFlightAtMs } },
        ...more,
      },
      { ...gated, state: { ...gated.state, stuck } as DeployState },
    );
    return decision.kind === 'act' ? decision.effect.kind : decision.kind;
  };
  assert.equal(told(laterBy(10).monotonicMs), 'hold-route');
  assert.equal(told(laterBy(-10).monotonicMs), 'hold-route', 'nobody was asked behind it');
  assert.equal(told(laterBy(500).monotonicMs), 'end-process', 'a proxy that is slow over its answer');
  const ending = { running: ['end-process act-old'] };
  assert.equal(told(laterBy(10).monotonicMs, ending), 'wait', 'it was asked to end');
});

const route = { ...(NEW.plan.route ?? assert.fail()), holdMs: 2_000 };
const DEFAULTS = Object.fromEntries(Object.entries(GATED).map(([digest, plan]) => [digest, { ...plan, route }]));

function holdIn(tx: typeof gated, more: Partial<DeployEvidence> = {}) {
  const decision = step({ plans: DEFAULTS, ...more }, tx);
  return decision.kind === 'act' && decision.effect.kind === 'hold-route'
    ? decision.effect
    : assert.fail(decision.kind);
}

test('by default requests wait out the whole handover, and the term covers the stop', () => {
  const { waitMs, termMs } = holdIn(gated);
  assert.deepEqual([waitMs, termMs], [LONG_HOLD_MS, 2_000 + FINISH_MS + graceMs(NEW.plan)]);
  const explicit = holdIn(gated, { target: { ...TARGET, explicitWaits: ['route.hold_ms=2000'] } });
  assert.deepEqual([explicit.waitMs, explicit.termMs], [undefined, 2_000]);
});

test('nobody waits long for a program that has crashed, or for a handover that is stuck', () => {
  assert.equal(holdIn({ ...gated, request: { kind: 'continuity', cause: 'died' } }).waitMs, undefined);
  const stuck = { ...gated, state: { ...gated.state, stuck: refusal('candidate-exited', 'Again.') } as DeployState };
  const answers = answered([holdIn(gated), 'held'], [inFlight, 2]);
  assert.equal(holdIn(stuck, { answers }).waitMs, undefined, 'a long hold is ended');
});

test('the router is told the time that follows from the rehearsal, and more room than the plan has', () => {
  const pausing = { ...gated, pause: { expectedMs: 130_000, holdMs: 260_000 } };
  const quiescing = step({ plans: DEFAULTS }, pausing);
  assert.ok(quiescing.kind === 'act');
  assert.equal(holdIn(pausing, { answers: answered([quiescing.effect, { tookMs: 0 }]) }).waitMs, 260_000);
  const roomFor = (holdRequests: number) => {
    const plans = Object.entries(GATED).map(([digest, plan]) => [
      digest,
      { ...plan, route: { ...route, holdRequests } },
    ]);
    return holdIn(gated, { plans: Object.fromEntries(plans) }).requests;
  };
  assert.deepEqual([roomFor(1_024), roomFor(500)], [8_192, undefined]);
});
