import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chainTo, endOf, nameOf, newestChain, spanOf } from './chain.ts';
import type { Span } from './piece.ts';
import { thinning } from './thinning.ts';

const pieces = (text: string) =>
  text.split(' ').map((word) => {
    const [from = 0, to = 0, minute = 0] = word.split(/[-@]/).map(Number);
    return { from, to, timeMs: minute * 60_000 };
  });
const said = (chain: readonly Span[] | null) => chain?.map(({ from, to }) => `${from}-${to}`).join(' ') ?? null;

test('a name says its span, and nothing else is taken for a piece', () => {
  assert.deepEqual(spanOf(nameOf({ from: 3, to: 9 }, 1_234.5)), { from: 3, to: 9, mergedMs: 1_234 });
  assert.equal(spanOf(`${nameOf({ from: 3, to: 4 })}.next`), null);
});

test('the newest position is where the changes after the latest full piece have their first gap', () => {
  assert.equal(said(newestChain(pieces('0-1 1-2 2-3 4-5'))), '0-1 1-2 2-3');
  assert.equal(said(newestChain(pieces('0-1 1-2 0-5 5-6'))), '0-5 5-6');
  assert.equal(endOf(newestChain(pieces('1-2 2-3'))), 0);
});

test('a chain ends at exactly the position, or there is none', () => {
  const all = pieces('0-1 1-4 3-4 4-5 0-3 0-7 7-8');
  const cases = [
    [0, 5, '0-3 1-4 4-5'],
    [2, 5, '1-4 4-5'],
    [5, 8, '0-7 7-8'],
    [5, 5, ''],
    [0, 2, null],
    [0, 6, null],
    [0, 9, null],
    [5, 0, null],
  ] as const;
  for (const [from, to, chain] of cases) assert.equal(said(chainTo(all, from, to)), chain, `${from} to ${to}`);
});

test('old changes are merged by windows, never across a gap, and young ones stay', () => {
  const all = pieces('0-1@0 1-2@1 2-3@4 3-4@6 5-6@6 6-7@7 7-8@190.1 8-9@190.2 9-10@190.6 10-11@199 11-12@199');
  const { needless, runs } = thinning(all, 200 * 60_000, Number.POSITIVE_INFINITY);
  assert.deepEqual([said(needless), runs.map(said)], ['', ['1-2 2-3', '5-6 6-7', '7-8 8-9']]);
});

test('only what an old enough full piece or a merged one makes needless is deleted', () => {
  const all = pieces('0-1@0 1-2@10 0-2@10 2-4@99 2-3@99 3-4@99 0-4@99 4-5@100');
  assert.equal(said(thinning(all, 100 * 60_000, 50 * 60_000).needless), '0-1 1-2 2-3 3-4');
  const left = all.filter((piece) => !thinning(all, 1e15, 0).needless.includes(piece));
  assert.equal(said(newestChain(left)), '0-4 4-5');
});

test('a week of writes without a pause is listed in three pages, as the guide’s costs assume', () => {
  const [weekMs, everyMs] = [7 * 86_400_000, 500];
  // Thinning has merged the older ones many times; a piece each 30 s stands for them.
  const times: number[] = [];
  for (let atMs = 0; atMs < weekMs; atMs += atMs < weekMs - 180_000 ? 30_000 : everyMs) times.push(atMs);
  const all = times.map((timeMs, from) => ({ from, to: from + 1, timeMs }));
  const merged = thinning(all, weekMs, weekMs).runs.reduce((sum, run) => sum + run.length - 1, 0);
  assert.equal(Math.ceil((all.length - merged) / 1_000), 3);
});
