import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { correlation, laterBy, OLD, TARGET } from '../../testing/samples.ts';
import { evidence } from '../testing/continuity.ts';
import { decideContinuity } from './continuity.ts';

test('F11: a presence that lapsed is an incident; it is a death only as the binding says', () => {
  const lapsedMs = OLD.plan.health.freshnessMs + 1;
  const silent = { correlation: seen(correlation(OLD, 'act-old', { present: null })), now: laterBy(lapsedMs) };
  const left = decideContinuity(
    evidence({ ...silent, firstInQueue: null, target: { ...TARGET, queue: [], draining: ['tx-0'] } }),
  );
  assert.ok(left.kind === 'rest');
  assert.deepEqual(
    left.concerns.map(({ code }) => code),
    ['presence-lapsed'],
  );
  const plan = { ...OLD.plan, continuity: { failedAfterMs: 10_000 } };
  const failed = decideContinuity(evidence({ ...silent, plan, now: laterBy(lapsedMs + 10_000) }));
  assert.ok(failed.kind === 'act' && failed.effect.kind === 'end-process', 'ended and seen gone before the next one');
});

test('I10: time without a listener does not count as silence, and the engine listens again', () => {
  const { freshnessMs } = OLD.plan.health;
  const plan = { ...OLD.plan, continuity: { failedAfterMs: 10_000 } };
  const now = laterBy(10 * freshnessMs + 10_000);
  const correlation = unknown('the observer is away');
  const target = { ...TARGET, queue: [], draining: ['tx-0'] };
  const listenedFor = (silentMs: number, endMs: number) =>
    decideContinuity(
      evidence({ now, plan, correlation, target, listened: { sinceMs: endMs - silentMs, untilMs: endMs } }),
    );
  const concerned = (decision: ReturnType<typeof listenedFor>) => {
    assert.ok(decision.kind === 'rest', decision.kind);
    assert.ok(decision.wakeAtMs !== null && decision.wakeAtMs > now.monotonicMs);
    return decision.concerns.map(({ code }) => code);
  };
  for (const endMs of [now.monotonicMs, now.monotonicMs - 5 * freshnessMs]) {
    assert.deepEqual(concerned(listenedFor(freshnessMs - 1, endMs)), []);
    assert.deepEqual(concerned(listenedFor(freshnessMs + 9_999, endMs)), ['presence-lapsed']);
    const failed = listenedFor(freshnessMs + 10_000, endMs);
    assert.ok(failed.kind === 'act' && failed.effect.kind === 'end-process');
  }
});
