import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import type { CompanionRequest, CompanionRun } from '@idunn/authority';
import { digestBytes, seen } from '@idunn/kernel';
import { createProcessDriver, type ProcessDriver } from '../process/driver.ts';
import { Bench, GROUPS, must, RELEASE } from '../process/testing/bench.ts';

async function serving(t: TestContext) {
  const bench = new Bench(t);
  const launch = bench.sleep();
  const activation = must(await bench.driver.activation((await bench.start(launch)).activation));
  const sealed = { executable: digestBytes(readFileSync(bench.file('sleep'))), entry: null };
  const request = { target: 'game', activation, release: RELEASE, launch, state: null, name: 'w', run: 1, sealed };
  return { bench, request };
}

const start = async (driver: ProcessDriver, request: CompanionRequest): Promise<CompanionRun> =>
  must(await driver.startCompanion(request));

test('I2, I6: a process that a dead daemon spawned and never recorded is proven, not doubled', GROUPS, async (t) => {
  const { bench, request } = await serving(t);
  const { pid } = must(await bench.driver.join(request));
  const next = createProcessDriver(bench.options);
  t.after(() => next.close());
  const found = await next.companions('game', request.activation.activation, ['w']);
  assert.deepEqual(found.kind === 'seen' && found.value.map(({ state, run }) => [state, run]), [['starting', 1]]);
  const proven = await start(next, request);
  assert.ok(proven.state === 'running' && proven.pid === pid);
});

test('I2: what is not the sealed program is killed', GROUPS, async (t) => {
  const { bench, request } = await serving(t);
  const run = await start(bench.driver, { ...request, sealed: { executable: digestBytes('other'), entry: null } });
  assert.ok(run.state === 'ended' && run.how.startsWith('was killed, because it ran'));
  assert.deepEqual(await bench.driver.joined(request.activation.activation), []);
  assert.deepEqual(await bench.driver.companions('game', request.activation.activation, ['w']), seen([run]));
});

test('I2: every ask proves it anew, so a script that ends in exec does not pass by being quick', GROUPS, async (t) => {
  const { bench, request } = await serving(t);
  assert.equal((await start(bench.driver, request)).state, 'running');
  const run = await start(bench.driver, { ...request, sealed: { executable: digestBytes('other'), entry: null } });
  assert.ok(run.state === 'ended' && run.how.includes('becomes'));
});
