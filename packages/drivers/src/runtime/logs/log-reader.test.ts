import assert from 'node:assert/strict';
import { appendFile, copyFile, mkdir, mkdtemp, rename, rm, truncate, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { logReader } from './log-reader.ts';
import type { LogRequest } from './port.ts';

const MAIN = { activation: 'act-1', process: 'main' };

async function bench(t: TestContext, files: Readonly<Record<string, string>>, secret = 'hunter2') {
  const logs = await mkdtemp(join(tmpdir(), 'idunn-logs-'));
  const stop = new AbortController();
  t.after(() => stop.abort());
  t.after(() => rm(logs, { recursive: true }));
  const path = (name: string): string => join(logs, 'shop', name);
  await mkdir(path(''));
  for (const [name, text] of Object.entries(files)) await writeFile(path(name), text);
  const reader = logReader(logs, {
    logTail: () => Promise.resolve([]),
    redact: (activation, text) => Promise.resolve(text.replaceAll(secret, `[of ${activation}]`)),
  });
  const read = (asked: Partial<LogRequest>) =>
    reader.read('shop', { logs: [MAIN], lines: null, sinceMs: null, follows: null, ...asked }, stop.signal);
  return {
    path,
    reader,
    stop,
    lines: async (asked: Partial<LogRequest>): Promise<string[]> => {
      const lines: string[] = [];
      for await (const one of read(asked)) if (one !== 'end') lines.push(one.line);
      return lines;
    },
    follow: (lines: number): (() => Promise<string | null>) => {
      const iterator = read({ lines, follows: () => true })[Symbol.asyncIterator]();
      return async () => {
        const next = await iterator.next();
        if (next.done === true) return null;
        return next.value === 'end' ? 'end' : next.value.line;
      };
    },
  };
}

test('the last lines reach over rotated files, and include one that was never ended', async (t) => {
  const { lines } = await bench(t, { 'act-1.log.2': 'a\nb\n', 'act-1.log.1': 'c\nha', 'act-1.log': 'lf\nlast' });
  assert.deepEqual(await lines({}), ['a', 'b', 'c', 'half', 'last']);
  assert.deepEqual(await lines({ lines: 4 }), ['b', 'c', 'half', 'last']);
  assert.deepEqual(await lines({ lines: 2 }), ['half', 'last']);
  assert.deepEqual(await lines({ lines: 0 }), []);
});

test('since a time: whole lines that may be as new, merged by time; none known to be older', async (t) => {
  const { lines, path } = await bench(t, {
    'act-1.log': 'old\nbegun early\nunnoted\n',
    'act-1.log.times': '0 0 0\n9 1000 2000\n16 5000 6000\n',
    'act-1@worker.log': 'first\nsecond\n',
    'act-1@worker.log.times': '0 0 0\n6 3000 4000\n13 7000 8000\n',
  });
  await utimes(path('act-1.log'), 9, 9);
  const logs = [MAIN, { ...MAIN, process: 'worker' }];
  assert.deepEqual(await lines({ logs, sinceMs: 2_001 }), ['first', 'begun early', 'second', 'unnoted']);
  assert.deepEqual(await lines({ logs, sinceMs: 7_500 }), ['second', 'unnoted']);
  assert.deepEqual(await lines({ logs, sinceMs: 10_000 }), []);
});

test('launches are in the order in which they began, also where a log was written anew', async (t) => {
  const { reader } = await bench(t, { 'act-a.log': '', 'act-b.log': '', 'act-b.log.times': '0 5 5\n' });
  assert.deepEqual(
    (await reader.list('shop')).map(({ activation }) => activation),
    ['act-b', 'act-a'],
  );
  assert.deepEqual(await reader.list('almanac'), []);
});

test('F30: a followed log shows whole lines as they come, over a rotation, with its secrets taken out', async (t) => {
  const { follow, path, stop } = await bench(t, { 'act-1.log': 'one\ntwo\nthe password is hun' });
  const log = path('act-1.log');
  const next = follow(1);
  assert.deepEqual([await next(), await next()], ['two', 'end']);
  await appendFile(log, 'ter2\n');
  assert.equal(await next(), 'the password is [of act-1]');
  await appendFile(log, 'unread\n');
  await copyFile(log, `${log}.1`);
  await truncate(log);
  await appendFile(log, 'anew\n');
  assert.deepEqual([await next(), await next()], ['unread', 'anew']);
  const end = next();
  stop.abort();
  assert.equal(await end, null);
});

test('F30: of a line that is too long no part shows', async (t) => {
  const secret = 'hunter2'.repeat(4_000);
  const { lines } = await bench(t, { 'act-1.log': `${secret.repeat(40)}\nséen\n` }, secret);
  assert.deepEqual(await lines({ lines: 10 }), ['[a line of more than 64 KiB is left out]', 'séen']);
});

test('following goes on with later and earlier launches, and repeats nothing of a log that is scrubbed', async (t) => {
  const { follow, path } = await bench(t, { 'act-0.log': 'before\n', 'act-1.log': 'hunter2 is long\nlast\n' });
  await utimes(path('act-1.log'), 9, 9);
  const next = follow(1);
  assert.deepEqual([await next(), await next()], ['last', 'end']);
  await writeFile(path('act-1.log.times'), '0 0 0\n9 8000 9010\n');
  await writeFile(path('draft'), '[s]\nlast\n');
  await rename(path('draft'), path('act-1.log'));
  await writeFile(path('act-2@worker.log'), 'up hunter2\n');
  assert.equal(await next(), 'up [of act-2]');
  await appendFile(path('act-0.log'), 'still serving\n');
  assert.equal(await next(), 'still serving');
});
