import assert from 'node:assert/strict';
import { appendFile, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Timers } from '@idunn/kernel';
import { type AccessChoice, readAccessLog, redactPaths } from './access-reader.ts';

const NOW = 1_800_000_000_000;
const line = (n: number): string => `${NOW + n}\t::1\tGET\tx\t/${n}\t200\t5\t1500\n`;
const timers: Timers = {
  after(_delayMs, fire) {
    const handle = setImmediate(fire);
    return () => clearImmediate(handle);
  },
};

test('the log is read across its two files, and followed across a rotation', async (t) => {
  const work = await mkdtemp(join(tmpdir(), 'access log-'));
  t.after(() => rm(work, { recursive: true }));
  const files = [join(work, 'web.log'), join(work, 'web.log.1')] as const;
  async function* paths(choice: AccessChoice): AsyncGenerator<string> {
    const redact = (text: string): Promise<string> => Promise.resolve(text.replaceAll('2', '*'));
    for await (const read of redactPaths(readAccessLog({ files, timers }, choice, t.signal), redact)) {
      yield* read === 'end' ? [read] : read.map((one) => ('path' in one ? one.path : 'gap'));
    }
  }
  async function all(choice: AccessChoice): Promise<string[]> {
    const found: string[] = [];
    for await (const path of paths(choice)) found.push(path);
    return found;
  }
  assert.deepEqual(await all({}), ['end']);
  await writeFile(files[1], line(1) + line(2));
  await writeFile(files[0], line(3) + line(4).slice(0, 20));
  assert.deepEqual(await all({}), ['/1', '/*', '/3', 'end']);
  assert.deepEqual(await all({ lines: 2 }), ['/*', '/3', 'end']);
  assert.deepEqual(await all({ since: NOW + 3 }), ['/3', 'end']);

  const seen: string[] = [];
  for await (const path of paths({ lines: 0, follow: true })) {
    if (seen.push(path) === 3) break;
    if (path !== 'end') continue;
    await appendFile(files[0], line(4).slice(20));
    await rename(files[0], files[1]);
    await writeFile(files[0], line(5));
  }
  assert.deepEqual(seen, ['end', '/4', '/5']);
});

test('the last lines are the same wherever the chunks and the two files end', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-access-'));
  t.after(() => rm(directory, { recursive: true }));
  const files = [join(directory, 'now'), join(directory, 'before')] as const;
  const text = (from: number, count: number): string =>
    Array.from({ length: count }, (_, at) => `1700000000000\t::1\tGET\th\t/${from + at}\t200\t1\t1\n`).join('');
  await writeFile(files[1], text(0, 4_000));
  await writeFile(files[0], `${text(4_000, 3_000)}1700000000000\tunfinished`);
  for (const lines of [0, 1, 1_700, 2_999, 3_000, 3_001, 6_999, 7_000, 9_000]) {
    const paths = [];
    for await (const batch of readAccessLog({ files, timers }, { lines }, t.signal))
      if (batch !== 'end') paths.push(...batch.map((one) => ('path' in one ? one.path : '')));
    const count = Math.min(lines, 7_000);
    assert.deepEqual(
      paths,
      Array.from({ length: count }, (_, at) => `/${7_000 - count + at}`),
    );
  }
});
