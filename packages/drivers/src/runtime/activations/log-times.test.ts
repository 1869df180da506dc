import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { rotateIfLarge } from './log-file.ts';
import { scrubLogs } from './log-rotation.ts';
import { type LogSpan, noteSpan, spansOf, thinned } from './log-times.ts';

/** A log with one text written and noted in each second from 1 on. */
function written(t: TestContext, ...texts: readonly string[]): string {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-log-times-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const log = join(directory, 'act-1.log');
  let last: LogSpan | null = null;
  for (const [second, text] of ['', ...texts].entries()) {
    appendFileSync(log, text);
    utimesSync(log, second, second);
    last = noteSpan(log, last, second * 1_000);
  }
  return log;
}

/** Each span as its last second and its text. */
function shown(file: string): readonly string[] {
  const text = readFileSync(file, 'utf8');
  const spans = spansOf(file, statSync(file));
  return spans.slice(1).map(({ end, toMs }, at) => `${Math.floor(toMs / 1_000)} ${text.slice(spans[at]?.end, end)}`);
}

test('what nobody noted was written between the last note and the last change of the file', (t) => {
  const log = written(t, 'one\n');
  appendFileSync(log, 'two\n');
  utimesSync(log, 60, 60);
  assert.deepEqual(noteSpan(log, null), { end: 8, fromMs: 1_010, toMs: 60_010 });
  assert.deepEqual(shown(log), ['1 one\n', '60 two\n']);
});

test('times go with their lines through a rotation and a flood', (t) => {
  const log = written(t, 'one\n', 'two\n');
  rotateIfLarge(log, { bytes: 4, files: 3 });
  assert.deepEqual([shown(log), shown(`${log}.1`)], [[], ['1 one\n', '2 two\n']]);
  const flood = written(t, `${'x'.repeat(100)}\n`, 'two\n', 'six\n');
  rotateIfLarge(flood, { bytes: 10, files: 3 });
  assert.deepEqual(shown(`${flood}.1`), ['2 two\n', '3 six\n']);
});

test('times go with their lines when secrets are taken out', async (t) => {
  const log = written(t, 'a hunter2\n', `${'x'.repeat(40_000)}\n`, 'hunter2 b\n', 'c\n');
  await scrubLogs(log, { longest: 7, redact: (text) => text.replaceAll('hunter2', '[secret token]') });
  assert.deepEqual(shown(log).toSpliced(1, 1), ['1 a [secret token]\n', '3 [secret token] b\n', '4 c\n']);
});

test('a log that somebody emptied does not keep the times of its old lines', (t) => {
  const log = written(t, 'one\n', 'two\n');
  truncateSync(log);
  appendFileSync(log, 'new\n');
  utimesSync(log, 60, 60);
  assert.deepEqual(shown(log), ['60 new\n']);
});

test('older spans are joined into ones that cover both', () => {
  const spans = Array.from({ length: 5 }, (_, end) => ({ end, fromMs: end * 10, toMs: end * 10 + 1 }));
  assert.deepEqual(thinned(spans), [spans[0], { end: 2, fromMs: 10, toMs: 21 }, spans[3], spans[4]]);
});
