import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judge, LEAST_WRITES, type Write } from './judge.ts';

/** One write a millisecond. */
const written = (version: number, fromMs: number, count = LEAST_WRITES): Write[] =>
  Array.from({ length: count }, (_, at) => ({ id: `${version}-${fromMs + at}`, version, atMs: fromMs + at }));
const TO_TWO = { version: 2, begunMs: 50 };

test('a clean handover has a gap and nothing else', () => {
  const writes = [...written(1, 0), ...written(2, 109)];
  assert.deepEqual(judge(writes, writes, TO_TWO), { gapMs: 10, pauseMs: 10, lateWrites: 0, lost: 0, doubled: 0 });
});

test('an old version that writes after the new one is counted, and a stall before the command is not', () => {
  const writes = [...written(1, -500, 1), ...written(1, 0), ...written(2, 100), ...written(1, 229, 3)];
  assert.deepEqual(judge(writes, writes, TO_TWO), { gapMs: 0, pauseMs: 30, lateWrites: 3, lost: 0, doubled: 0 });
});

test('lost and doubled writes are found', () => {
  const writes = [...written(1, 0), ...written(2, 100), ...written(2, 199, 1)];
  const { lost, doubled } = judge(writes, [...writes, { id: 'gone' }, { id: 'gone too' }], TO_TWO);
  assert.deepEqual({ lost, doubled }, { lost: 2, doubled: 1 });
});

test('a deployment in which one version hardly wrote is no sample', () => {
  assert.throws(() => judge([...written(1, 0), ...written(2, 100, 5)], [], TO_TWO), /too little was written/);
});
