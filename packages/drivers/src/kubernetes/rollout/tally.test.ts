import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SideTally, Tally } from '@idunn/authority';
import { addTallies } from './tally.ts';

const counts = {
  begun: 28,
  good: 7,
  clientErrors: 6,
  serverErrors: 5,
  failed: 4,
  clientLeft: 3,
  handedBack: 2,
  open: 1,
};
const side: SideTally = { ...counts, clients: 12, mostOfOneClient: 2, firstByte: [[10, 3]] };
const one: Tally = {
  window: 'w',
  percent: 5,
  counting: false,
  run: 'a',
  voidBecause: null,
  candidate: side,
  incumbent: side,
};

test('I14: requests add up, and a client that both routers may have seen counts once', () => {
  const other: SideTally = {
    ...side,
    clients: 15,
    firstByte: [
      [2, 1],
      [10, 4],
    ],
  };
  assert.deepEqual(addTallies(one, { ...one, candidate: other }).candidate, {
    ...Object.fromEntries(Object.entries(counts).map(([name, count]) => [name, 2 * count])),
    clients: 15,
    mostOfOneClient: 4,
    firstByte: [
      [2, 1],
      [10, 7],
    ],
  });
});

test('I14: a window is only as good as that of each router', () => {
  const beside = (other: Partial<Tally>): Tally => addTallies(one, { ...one, run: 'b', ...other });
  assert.equal(beside({}).voidBecause, null);
  for (const other of [{ window: 'x' }, { percent: 0 }, { voidBecause: 'lapsed' }])
    assert.ok(beside(other).voidBecause);
  assert.equal(beside({ counting: true }).counting, true);
  assert.equal(new Set([one.run, beside({}).run, beside({ run: 'c' }).run]).size, 3);
  assert.equal(addTallies({ ...one, run: 'b' }, one).run, beside({}).run);
});
