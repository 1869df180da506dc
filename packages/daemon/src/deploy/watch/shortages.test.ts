import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { FakeTime } from '@idunn/kernel/testing';
import type { Headroom } from '@idunn/system';
import { LOOK_MS, shortagesOf, watchShortages } from './shortages.ts';

const GIB = 1_024 ** 3;
const disk = (free: number, total: number, freeInodes = 1): Headroom => ({
  disks: [{ directory: '/srv', freeBytes: free * GIB, totalBytes: total * GIB, freeInodes }],
  memory: null,
});

test('a disk is low by its size, its inodes, and for longer once it was', () => {
  const isLow = (headroom: Headroom, was = false) => shortagesOf(headroom, 'disk-low', was).length > 0;
  assert.deepEqual(
    [disk(1.9, 20), disk(2.1, 20), disk(140, 2_000), disk(60, 2_000)].map((one) => isLow(one)),
    [true, false, false, true],
  );
  assert.equal(isLow(disk(2.1, 20), true), true);
  assert.deepEqual(shortagesOf(disk(10, 20, 0.01), 'disk-low', false), [
    'the disk of /srv has used 99 % of its inodes',
  ]);
});

test('a shortage is reported once it lasts, and a silent machine does not end it', async () => {
  const [time, stop] = [new FakeTime(), new AbortController()];
  let headroom: Headroom | null = { ...disk(0.6, 20), memory: { availableBytes: GIB / 20, totalBytes: GIB } };
  let causes = new Map<string, string>();
  const machines = () => new Map([['web-2', async () => headroom]]);
  const watching = watchShortages(
    { timers: time, machines, report: (now) => void (causes = new Map(now)) },
    stop.signal,
  );
  const after = async (looks: number) => {
    for (let look = 0; look < looks; look++) {
      await setImmediate();
      time.pass(LOOK_MS);
    }
    await setImmediate();
    return [...causes.keys()];
  };
  assert.deepEqual(await after(0), []);
  assert.deepEqual(await after(1), ['disk-low']);
  assert.equal(causes.get('disk-low'), 'On web-2, the disk of /srv is 97 % full, with 614.4 MiB free');
  assert.deepEqual(await after(4), ['disk-low', 'memory-low']);
  headroom = null;
  assert.deepEqual(await after(3), ['disk-low', 'memory-low']);
  headroom = disk(10, 20);
  assert.deepEqual(await after(1), []);
  stop.abort();
  await watching;
});
