import assert from 'node:assert/strict';
import { test } from 'node:test';
import { binding, change, docsExample, examplePlan } from '../testing/documents.ts';
import { compileRoute } from './route.ts';
import {
  explicitWaits,
  holdMsFor,
  holdRequestsFor,
  LONG_HOLD_MS,
  LONGEST_HOLD_MS,
  longestHoldMs,
  replayStartMs,
  withRehearsalTime,
} from './waits.ts';

test('requests wait long unless the binding sets hold_ms, even to the value of a default', () => {
  const holdWith = (line: string, more = ''): number => {
    const bound = binding(`${change(docsExample('binding'), '[route]', `[route]\n${line}`)}\n${more}`);
    return longestHoldMs(compileRoute(bound, 'http') ?? assert.fail(), explicitWaits(bound));
  };
  assert.deepEqual([holdWith(''), holdWith('', '[region]')], [LONGEST_HOLD_MS, LONGEST_HOLD_MS]);
  for (const ms of [300, 2_000, 15_000, 60_000]) assert.equal(holdWith(`hold_ms = ${ms}`), ms);
});

test('a plan without hold_ms waits long, also after a later binding has set the other default', () => {
  const without = compileRoute(binding(), 'http') ?? assert.fail();
  const later = binding(change(docsExample('binding'), '[route]', '[route]\nhold_ms = 15000'));
  assert.equal(longestHoldMs(without, explicitWaits(later)), longestHoldMs(without));
});

test('a rehearsal gets as long as the real start, unless the binding sets its timeout_ms', () => {
  const timeOf = (timeoutMs: number, explicit: readonly string[] = []) => {
    const plan = { ...examplePlan(), rehearsal: { timeoutMs, copyLimitBytes: 1 } };
    return withRehearsalTime(plan, explicit).rehearsal?.timeoutMs;
  };
  assert.deepEqual([timeOf(30_000), timeOf(5_000)], [examplePlan().deadlines.readyMs, 5_000]);
  assert.equal(timeOf(30_000, ['rehearsal.timeout_ms=30000']), 30_000);
});

test('a replay waits for a start as long as the deployment would, unless the binding sets timeout_ms', () => {
  const example = examplePlan();
  const stateful = { ...example, deadlines: { ...example.deadlines, warmingMs: 3_000, readyMs: 90_000 } };
  const plans = [stateful, { ...stateful, state: null }];
  const timesOf = (ms: number, ...explicit: string[]) => plans.map((plan) => replayStartMs(plan, ms, explicit));
  assert.deepEqual(timesOf(30_000), [90_000, 3_000]);
  assert.deepEqual(timesOf(5_000), [5_000, 5_000]);
  assert.deepEqual(timesOf(30_000, 'rehearsal.timeout_ms=30000'), [30_000, 30_000]);
});

test('a pause that nobody measured may last as long as the deadlines of the stop and the start', () => {
  const plan = examplePlan();
  const holdWith = (readyMs: number) => holdMsFor({ ...plan, deadlines: { ...plan.deadlines, readyMs } }, null);
  assert.deepEqual([holdWith(60_000), holdWith(180_000)], [LONG_HOLD_MS, 180_000 + plan.deadlines.stopMs]);
});

test('more requests wait for a deployment unless the binding sets hold_requests', () => {
  const roomWith = (line: string): number => {
    const bound = binding(change(docsExample('binding'), '[route]', `[route]\n${line}`));
    return holdRequestsFor(compileRoute(bound, 'http') ?? assert.fail(), explicitWaits(bound));
  };
  assert.deepEqual(['', 'hold_requests = 1024', 'hold_requests = 7'].map(roomWith), [8_192, 1_024, 7]);
});
