import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { merged } from './sample.ts';
import { UsageStore } from './store.ts';

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const START = Date.parse('2026-03-01T00:00:00Z');

function opened(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-usage-'));
  t.after(() => removeTree(directory));
  const faults: unknown[] = [];
  const store = new UsageStore(directory, (fault) => faults.push(fault));
  const read = async (nowMs: number, rangeMs: number, stepMs?: number) =>
    store.read('web', { untilMs: nowMs, rangeMs, stepMs }, nowMs);
  return { directory, file: join(directory, 'web.v1'), faults, store, read };
}

test('it keeps a day by the minute and a month by the half hour, in a file that stops growing', async (t) => {
  const { store, read, file } = opened(t);
  const endMs = START + 70 * DAY - MINUTE;
  for (let atMs = START; atMs <= endMs; atMs += 15 * MINUTE) {
    store.add('web', atMs, { requests: 1, memoryBytes: (atMs - START) / MINUTE });
    if (atMs % (12 * HOUR) === 0) await store.write();
  }
  assert.ok(statSync(file).size <= 264_000);
  const [hour, day, month] = [await read(endMs, HOUR), await read(endMs, DAY), await read(endMs, 30 * DAY)];
  assert.deepEqual([hour.stepMs, day.stepMs, month.stepMs], [MINUTE, 6 * MINUTE, 3 * HOUR]);
  assert.deepEqual(
    [hour, day, month].map(({ samples }) => samples.reduce(merged).requests),
    [4, 96, 30 * 96],
  );
  assert.deepEqual(hour.samples[1], {}, 'what was not measured is not 0');
  assert.deepEqual(month.samples[0], { requests: 12, memoryBytes: 40 * 1_440 + 165 });
  assert.equal((await read(endMs, 30 * DAY, 1)).stepMs, 30 * MINUTE);
  assert.deepEqual((await read(endMs + 40 * DAY, 30 * DAY)).samples.reduce(merged), {});
});

test('it writes only what has waited, and adds to what an earlier daemon wrote', async (t) => {
  const { store, read, directory } = opened(t);
  const buckets = Array.from({ length: 13 }, (_, at) => at);
  store.add('web', START, { errors: 2, buckets });
  await store.write(START + MINUTE);
  assert.deepEqual(readdirSync(directory), []);
  await store.write(START + 10 * MINUTE);
  store.add('web', START, { errors: 1 });
  await store.write();
  assert.deepEqual((await read(START, MINUTE)).samples, [{ errors: 3, buckets }]);
  store.add('web', START, { errors: 1 });
  await store.remove('web');
  await store.write();
  assert.deepEqual(readdirSync(directory), []);
});

test('a damaged slot is not measured, and is written again', async (t) => {
  const { store, read, file, faults } = opened(t);
  store.add('web', START, { requests: 7 });
  await store.write();
  writeFileSync(
    file,
    readFileSync(file)
      .map((byte) => (byte === 0xe0 ? 0xe1 : byte))
      .subarray(0, -5),
  );
  assert.deepEqual((await read(START, MINUTE)).samples, [{}]);
  store.add('web', START, { requests: 1 });
  await store.write();
  assert.deepEqual([(await read(START, MINUTE)).samples, faults], [[{ requests: 1 }], []]);
});

for (const [what, spoil] of [
  ['a full disk', (file: string) => symlinkSync('/dev/full', file)],
  ['a directory in its place', (file: string) => mkdirSync(file)],
] as const) {
  test(`${what} is reported once, and loses only history`, { skip: process.platform !== 'linux' }, async (t) => {
    const { store, read, file, faults } = opened(t);
    spoil(file);
    for (const atMs of [START, START + MINUTE]) {
      store.add('web', atMs, { requests: 1 });
      await store.write();
    }
    assert.deepEqual([(await read(START + MINUTE, HOUR)).samples.reduce(merged), faults.length], [{}, 1]);
  });
}
