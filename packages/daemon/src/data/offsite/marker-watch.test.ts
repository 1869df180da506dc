import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { SeenInBucket } from './last-seen.ts';
import { BOOT_WAIT_MS, CHECK_EVERY_MS, FIRST_ANSWER_MS, MarkerWatch } from './marker-watch.ts';
import type { StoredMarker } from './markers.ts';

function bench() {
  const time = new FakeTime();
  const bucket = { isAway: false, denies: false, markers: [] as StoredMarker[] };
  let kept: SeenInBucket = { bootId: 'first' };
  let watch: MarkerWatch | undefined;
  async function start(bootId: string): Promise<MarkerWatch> {
    watch?.stop();
    watch = new MarkerWatch({
      isConfigured: () => true,
      seen: { read: () => kept, update: async (change) => void (kept = { ...kept, ...change }) },
      list: async () =>
        bucket.isAway
          ? refused(refusal(bucket.denies ? 'bucket-key-refused' : 'bucket-unreachable', 'No answer.'))
          : ok([...bucket.markers]),
      remove: async () => ok(bucket.markers.splice(0)),
      clock: { wallMs: () => time.clock.wallMs(), bootId },
      timers: time,
      log: () => {},
    });
    await watch.start();
    return watch;
  }
  async function pass(spanMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < spanMs; passedMs += FIRST_ANSWER_MS) {
      time.pass(FIRST_ANSWER_MS);
      await turn();
    }
  }
  const restore = (from: string) =>
    bucket.markers.push({ target: 'shop', from, to: 'b/two', atMs: time.clock.wallMs() });
  const verdict = (): string =>
    watch?.markerOf('shop') ? 'elsewhere' : watch?.waitingSinceMs === null ? 'runs' : 'waits';
  return { bucket, start, pass, restore, verdict };
}

test('a marker is known before anything starts, and stays known while the bucket is away', async () => {
  const { bucket, start, pass, restore, verdict } = bench();
  restore('a/one');
  await start('second');
  assert.equal(verdict(), 'elsewhere');
  await pass(CHECK_EVERY_MS);
  bucket.isAway = true;
  await start('third');
  await pass(2 * BOOT_WAIT_MS);
  assert.equal(verdict(), 'elsewhere');
});

test('I9: without the bucket a boot waits, then starts, and stops at the first answer', async () => {
  const { bucket, start, pass, restore, verdict } = bench();
  restore('a/one');
  bucket.isAway = true;
  await start('second');
  await pass(BOOT_WAIT_MS - FIRST_ANSWER_MS);
  assert.equal(verdict(), 'waits');
  await pass(FIRST_ANSWER_MS);
  assert.equal(verdict(), 'runs');
  await start('second');
  assert.equal(verdict(), 'runs', 'another daemon of that boot does not wait again');
  bucket.isAway = false;
  await pass(CHECK_EVERY_MS);
  assert.equal(verdict(), 'elsewhere');
});

test('a network that comes up late ends the wait', async () => {
  const { bucket, start, pass, verdict } = bench();
  bucket.isAway = true;
  await start('second');
  bucket.isAway = false;
  await pass(FIRST_ANSWER_MS);
  assert.equal(verdict(), 'runs');
});

test('a whole fleet that is restored beside a connected daemon is a drill; one service is not', async () => {
  const { bucket, start, pass, restore, verdict } = bench();
  await start('first');
  restore('a/one');
  await pass(CHECK_EVERY_MS);
  assert.deepEqual([verdict(), bucket.markers.length], ['runs', 0]);
  restore('a');
  await pass(CHECK_EVERY_MS);
  assert.equal(verdict(), 'elsewhere');
});

test('a key that was revoked while the machine was off keeps it waiting; an expired one does not', async () => {
  const { bucket, start, pass, verdict } = bench();
  Object.assign(bucket, { isAway: true, denies: true });
  await start('second');
  await pass(2 * BOOT_WAIT_MS);
  assert.equal(verdict(), 'waits');
  bucket.isAway = false;
  await pass(CHECK_EVERY_MS);
  assert.equal(verdict(), 'runs');
  bucket.isAway = true;
  await pass(CHECK_EVERY_MS);
  await start('third');
  await pass(BOOT_WAIT_MS);
  assert.equal(verdict(), 'runs');
});

test('a drill stays one through a failed read, and through a reboot if its marker cannot be deleted', async () => {
  const { bucket, start, pass, restore, verdict } = bench();
  await start('first');
  restore('a/one');
  const markers = [...bucket.markers];
  for (const isAway of [true, false]) {
    bucket.isAway = isAway;
    await pass(CHECK_EVERY_MS);
  }
  bucket.markers = markers;
  await start('second');
  assert.equal(verdict(), 'runs');
});

test('a drill stops nothing if the daemon restarts, or lacks the bucket for long', async () => {
  for (const awayMs of [0, 30 * CHECK_EVERY_MS]) {
    const { bucket, start, pass, restore, verdict } = bench();
    await start('second');
    restore('a/one');
    bucket.isAway = awayMs > 0;
    await start('second');
    await pass(awayMs);
    assert.equal(verdict(), 'runs');
    bucket.isAway = false;
    await pass(CHECK_EVERY_MS);
    assert.deepEqual([verdict(), bucket.markers.length], ['runs', 0]);
  }
});

test('a drill stops nothing that has started without the bucket before it', async () => {
  const { bucket, start, pass, restore, verdict } = bench();
  bucket.isAway = true;
  await start('second');
  await pass(BOOT_WAIT_MS + CHECK_EVERY_MS);
  restore('a/one');
  bucket.isAway = false;
  await start('second');
  assert.deepEqual([verdict(), bucket.markers.length], ['runs', 0]);
});
