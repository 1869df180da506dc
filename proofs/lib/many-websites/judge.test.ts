import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failures, mixed, overlappingPairs, unprotected } from './judge.ts';
import type { Errand, Visit } from './traffic.ts';

function visit(errand: Errand, version: number | null, sentMs: number, status = 200): Visit {
  return { errand, id: 'id', sentMs, answeredMs: sentMs + 2, status, body: errand, version, container: null };
}

test('an old answer is mixed only if its request was sent after a new answer', () => {
  const [during, after] = [visit('admin', 1, 11), visit('admin', 1, 13)];
  assert.deepEqual(mixed([visit('frontend', 2, 10), during, after, visit('read', 1, 20)]), [after]);
});

test('only the bad canary and the reboot excuse a failure', () => {
  const [refused, misrouted] = [visit('admin', null, 1, 502), { ...visit('frontend', 1, 2), body: 'admin' }];
  const excused = [visit('write', 7, 3, 500), visit('read', null, 49, 0), visit('intrusion', null, 4, 401)];
  assert.deepEqual(failures([refused, misrouted, ...excused], 7, { fromMs: 50, toMs: 60 }), [refused, misrouted]);
});

test('any answer of a container to an intruder counts', () => {
  assert.equal(unprotected([visit('intrusion', 1, 1, 500), visit('intrusion', null, 2, 401)]).length, 1);
});

test('runs overlap if both were alive at one moment', () => {
  const runs = [
    [0, 10],
    [11, 30],
    [20, 21],
  ].map(([fromMs = 0, toMs = 0]) => ({ fromMs, toMs }));
  assert.equal(overlappingPairs(runs), 1);
});
