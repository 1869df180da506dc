import assert from 'node:assert/strict';
import { test } from 'node:test';
import { choose, PARTS_LIMIT, type PartUse, type ScannedEntry, settledAtMs } from './choose.ts';

const file = (path: string, megabytes: number, ctimeMs = 1): ScannedEntry => ({
  path,
  stamp: [0o100_644, megabytes * 1e6, 0, 1, ctimeMs],
});

const part = (
  name: string,
  used: readonly ScannedEntry[],
  outdated: readonly ScannedEntry[] = [],
): PartUse<string, ScannedEntry> => ({
  part: name,
  used,
  stamps: [...used, ...outdated].map(({ stamp }) => stamp),
});

function chosen(
  parts: readonly PartUse<string, ScannedEntry>[],
  changed: readonly ScannedEntry[],
): readonly string[][] | null {
  const choice = choose(parts, changed);
  return choice && [choice.kept.map((use) => use.part), choice.copied.map(({ path }) => path)];
}

test('a small state gets no parts, and a few changes get no new one', () => {
  assert.equal(chosen([part('old', [file('a', 1)])], [file('b', 2)]), null);
  assert.deepEqual(chosen([part('old', [file('a', 50)])], [file('b', 0.1)]), [['old'], []]);
  assert.deepEqual(chosen([part('old', [file('a', 50)])], [file('b', 2)]), [['old'], ['b']]);
});

test('a part that is half outdated goes, and the rest of it is packed again', () => {
  assert.deepEqual(chosen([part('old', [file('a', 50)], [file('b', 49)])], []), [['old'], []]);
  assert.deepEqual(chosen([part('old', [file('a', 50)], [file('b', 51)])], []), [[], ['a']]);
});

test('at the limit, the smaller half of the parts is packed into one', () => {
  const parts = Array.from({ length: PARTS_LIMIT }, (_, index) => part(`${index}`, [file(`${index}`, 100 - index)]));
  const names = parts.map((use) => use.part);
  assert.deepEqual(chosen(parts.toReversed(), [])?.[0], names.slice(0, PARTS_LIMIT / 2));
  assert.deepEqual(chosen(parts, [])?.[1], names.slice(PARTS_LIMIT / 2));
});

test('a file is read only after the tick of its ctime has ended, also where times are whole seconds', () => {
  assert.ok(settledAtMs([file('a', 1, 7_000.5), file('b', 1, 3_000.5)]) > 7_010.5);
  assert.ok(settledAtMs([file('a', 1, 7_000), file('b', 1, 7_100.5)]) > 8_010);
});
