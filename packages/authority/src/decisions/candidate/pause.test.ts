import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LONG_HOLD_MS } from '@idunn/config';
import { answered, evidence, NEW, TARGET, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { GATED } from '../testing/stopping.ts';
import { pauseNote } from './pause.ts';

const route = { ...(NEW.plan.route ?? assert.fail()), holdMs: 2_000 };
const plan = { ...(GATED[NEW.subject.plan] ?? assert.fail()), route, rehearsal: { timeoutMs: 1, copyLimitBytes: 1 } };
const rehearsed = [{ kind: 'rehearse', subject: NEW.subject }, { tookMs: 5_000 }] as const;
const drained = [{ kind: 'await-requests', route: 'app', withinMs: 1 }, { tookMs: 7 }] as const;
const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });
const step = (more: Partial<DeployEvidence>) =>
  decide(sealed, evidence({ plans: { ...GATED, [NEW.subject.plan]: plan }, ...more }));

test('I7: open requests get their drain time while the incumbent serves', () => {
  const effect = { kind: 'await-requests', route: 'app', withinMs: plan.drainMs };
  assert.deepEqual(step({ answers: answered(rehearsed) }), { kind: 'act', effect });
  const waiting = step({ answers: answered(rehearsed), running: ['await-requests'] });
  assert.match(waiting.kind === 'wait' ? waiting.remedy : '', /rollout.drain_ms in bindings\/app.toml/);
});

test('the pause is announced from the rehearsal, with a warning if a hold_ms of the binding is shorter', () => {
  const told = (target = TARGET) => {
    const decision = step({ answers: answered(rehearsed, drained), target });
    return decision.kind === 'persist' ? [decision.pause?.holdMs, decision.entered[0]?.note] : [];
  };
  assert.deepEqual(told(), [LONG_HOLD_MS, 'expected pause 5 s; requests wait meanwhile']);
  assert.deepEqual(told({ ...TARGET, explicitWaits: ['route.hold_ms=2000'] }), [
    2_000,
    'expected pause 5 s, longer than route.hold_ms allows (2 s), so requests will fail',
  ]);
  assert.deepEqual(told({ ...TARGET, admitted: null }), [undefined, undefined], 'nobody serves yet');
});

test('builds that overlap have no pause, and nothing is awaited', () => {
  const decision = decide(sealed, evidence());
  assert.deepEqual(decision.kind === 'persist' && [decision.state.phase, decision.pause], [
    'expected-published',
    undefined,
  ]);
});

test('no time is made up where nothing was measured, and no hold where the proxy has none', () => {
  assert.doesNotMatch(pauseNote({ expectedMs: null, holdMs: LONG_HOLD_MS }), /expected/);
  assert.match(pauseNote({ expectedMs: 100, holdMs: 0 }), /holds no requests/);
});

test('the hold covers a long rehearsal twice over, up to its bound', () => {
  const told = (tookMs: number) => {
    const decision = step({ answers: answered([rehearsed[0], { tookMs }], drained) });
    return decision.kind === 'persist' ? `${decision.pause?.holdMs}: ${decision.entered[0]?.note}` : '';
  };
  assert.equal(told(130_000), '260000: expected pause 130 s; requests wait meanwhile');
  assert.equal(told(700_000), '600000: expected pause 700 s, longer than any hold (600 s), so requests will fail');
});
