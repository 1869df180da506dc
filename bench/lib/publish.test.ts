import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { publish } from './publish.ts';
import { type Result, summaries } from './result.ts';

const figure = (of: string, samples: readonly number[], name = 'start') => ({
  name,
  of,
  unit: 'ms',
  size: 10,
  samples,
});

test('a figure has its median, its p99 and its ratio to the first contender; one without samples is a fault', () => {
  const hundreds = Array.from({ length: 200 }, (_, at) => 200 - at);
  const all = summaries([figure('Idunn', hundreds), figure('peer', [250])]);
  assert.deepEqual(
    all.map(({ median, p99, samples, ratio }) => [median, p99, samples, ratio]),
    [
      [100, 198, 200, null],
      [250, 250, 1, 2.5],
    ],
  );
  assert.throws(() => summaries([figure('Idunn', [])]), /not measured/);
  assert.throws(() => summaries([figure('Idunn', [Number.NaN])]), /not measured/);
});

test('a result replaces its own part of the page and its own plots, and nothing else', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'idunn-bench-'));
  t.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'docs/contributing'), { recursive: true });
  const page = join(root, 'docs/contributing/benchmarks.md');
  const other = '<!-- bench other -->\nkept\n<!-- /bench other -->\n';
  writeFileSync(page, `Method.\n<!-- bench own -->\nold\n<!-- /bench own -->\n${other}`);
  const resultOf = (name: string, figureName: string): Result => ({
    schema: 'idunn.benchmark/v1',
    name,
    quick: false,
    date: '2026-01-01',
    seconds: 1,
    commit: 'a',
    machine: 'm',
    load: { before: 0, busyPercent: 0, stolenPercent: 0 },
    conditions: [],
    figures: summaries([
      ...[1, 10, 100].map((size) => ({ ...figure('Idunn', [0], figureName), size })),
      ...[1, 10].map((size) => ({ ...figure('Idunn', [0], 'two points'), size })),
    ]),
  });
  assert.ok(publish(root, resultOf('own', 'first')) && publish(root, resultOf('own', 'second')));
  assert.equal(publish(root, resultOf('unmarked', 'third')), false);
  const text = readFileSync(page, 'utf8');
  assert.ok(text.startsWith('Method.\n') && text.endsWith(other));
  assert.match(text, /second, ms/);
  assert.doesNotMatch(text, /old|first, ms|third/);
  assert.deepEqual(readdirSync(join(root, 'docs/contributing/plots/own')), ['second.svg']);
  assert.doesNotMatch(readFileSync(join(root, 'docs/contributing/plots/own/second.svg'), 'utf8'), /NaN|Infinity/);
  assert.deepEqual(readdirSync(join(root, 'bench/results')), ['own.json', 'unmarked.json']);
});
