import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareParsers } from '../testing/parsers/compare.ts';
import { passRequests } from '../testing/parsers/own-parser.ts';

const SEEDS = { from: 0, count: 5_000 };

for (const side of ['request', 'answer'] as const) {
  test(`the router reads each ${side} as Node does, or refuses it`, () => {
    const { counts, faults } = compareParsers(side, SEEDS);
    assert.deepEqual(faults, []);
    assert.ok(counts.passed > 1_000 && counts.refused > 1_000 && counts.stricter > 0, JSON.stringify(counts));
  });
}

test('the comparison finds a parser that is lax, and one that loses something', () => {
  for (const [pattern, replacement] of [
    [/(?<!\r)\n(?=[A-Z])/g, '\r\n'],
    [/ :/g, ':'],
    [/Content-Length: 5\r\n(?=Transfer)/g, ''],
    [/X-Sum: 1\r\n/g, ''],
  ] as const) {
    const spoilt = (pieces: readonly string[]) => passRequests([pieces.join('').replace(pattern, replacement)]);
    assert.notDeepEqual(compareParsers('request', SEEDS, spoilt).faults, [], String(pattern));
  }
});
