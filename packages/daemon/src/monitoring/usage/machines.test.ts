import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { DiskContents, MachineLoad } from '@idunn/system';
import { DiskSurveys } from './disk-surveys.ts';
import { MachineSampler } from './machine-sampler.ts';
import { UsageStore } from './store.ts';

const MINUTE_MS = 60_000;

const reading = (upMinutes: number, busyMinutes: number): MachineLoad => ({
  cores: 2,
  uptimeMs: upMinutes * MINUTE_MS,
  busyMs: busyMinutes * MINUTE_MS,
  memory: { usedBytes: 5, totalBytes: 8 },
  disk: { usedBytes: 30, totalBytes: 40 },
});

test('a silent machine leaves a gap, and no CPU figure spans a gap or a reboot', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'idunn-usage-'));
  const readings = [reading(10, 4), reading(11, 5), undefined, reading(13, 9), reading(0.5, 0.5), reading(1.5, 1)];
  let nowMs = 0;
  const sampler = new MachineSampler({
    names: () => ['web2'],
    loadOf: async () => readings.shift(),
    store: new UsageStore(directory.path, assert.ifError),
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    onFault: assert.ifError,
  });
  while (readings.length > 0) {
    nowMs += MINUTE_MS;
    await sampler.look();
  }
  const range = { untilMs: nowMs, rangeMs: 6 * MINUTE_MS };
  const { points, capacity } = await sampler.history('web2', range);
  const figures = points.map(({ cpuPercent, diskBytes }) => `${cpuPercent} ${diskBytes}`);
  assert.deepEqual(figures, ['null 30', '50 30', 'null null', 'null 30', 'null 30', '25 30']);
  assert.deepEqual(capacity, { cores: 2, memoryBytes: 8, diskBytes: 40 });
  nowMs += 2 * MINUTE_MS;
  assert.equal((await sampler.history('web2', range)).capacity, null);
});

test('requests share one measurement, a slow one rests longer, and a failure keeps the last result', async () => {
  const measurements: PromiseWithResolvers<DiskContents[]>[] = [];
  let nowMs = 0;
  const surveys = new DiskSurveys({
    measure() {
      const measurement = Promise.withResolvers<DiskContents[]>();
      measurements.push(measurement);
      return measurement.promise;
    },
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    timers: { after: () => () => {} },
  });
  const first = surveys.read('web2');
  assert.equal((await surveys.read('web2')).isMeasuring, true);
  nowMs += MINUTE_MS;
  measurements[0]?.resolve([{ mount: '/', totalBytes: 9, freeBytes: 1, contents: [] }]);
  const measured = await first;
  nowMs += 19 * MINUTE_MS;
  assert.deepEqual([await surveys.read('web2'), measurements.length], [measured, 1]);
  nowMs += MINUTE_MS;
  const second = surveys.read('web2');
  measurements[1]?.reject(new Error('input/output error'));
  assert.deepEqual(await second, { ...measured, problem: 'input/output error' });
});
