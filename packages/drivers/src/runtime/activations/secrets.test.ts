import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { LaunchContract } from '@idunn/config';
import { type StoreBench, storeBench } from '@idunn/system/testing';
import { Bench, must } from '../process/testing/bench.ts';
import { logged } from '../process/testing/logs.ts';
import { Redactors } from './redactors.ts';

const leaky = (bench: Bench): LaunchContract =>
  bench.launch('leaky', { secrets: [{ name: 'token', file: join(bench.root, 'token'), variables: ['TOKEN'] }] });

test('an activation that was minted ahead starts with the value of now, or its own if there is none', async (t) => {
  const bench = new Bench(t);
  const launch = leaky(bench);
  const file = join(bench.root, 'token');
  for (const change of [() => writeFileSync(file, 'rotated-value\n'), () => rmSync(file)]) {
    const activation = must(await bench.driver.mint(bench.mintRequest(launch, { ahead: true })));
    change();
    const handle = must(await bench.driver.start(bench.launchRequest(activation, launch)));
    const log = bench.driver.logPath('game', handle.activation);
    await logged(log, /env .*\n/);
    await bench.driver.stop(handle, 0);
    assert.match(readFileSync(log, 'utf8'), /token=rotated-value\n\nenv .*"TOKEN":"rotated-value"/);
    assert.doesNotMatch((await bench.driver.logTail('game', handle.activation, 9)).join(), /rotated/);
  }
});

/** A program has printed its secret and ended, and the runtime directory is gone. */
async function rebooted(t: TestContext): Promise<StoreBench & { bench: Bench; activation: string; log: string }> {
  const secrets = await storeBench(t);
  const bench = new Bench(t, { secretStore: secrets.store });
  const handle = await bench.start(leaky(bench));
  const log = bench.driver.logPath('game', handle.activation);
  await logged(log, /env .*\n/);
  await bench.driver.stop(handle, 0);
  for (const gone of [bench.options.roots.runtime, join(bench.root, 'token')]) rmSync(gone, { recursive: true });
  return { ...secrets, bench, activation: handle.activation, log };
}

test('F30: a log is redacted and scrubbed after the runtime directory was emptied', async (t) => {
  const { bench, store, activation, log } = await rebooted(t);
  assert.equal((await bench.driver.logTail('game', activation, 9))[0], 'token=[secret token]');
  await bench.driver.retire('game', activation);
  assert.match(readFileSync(log, 'utf8'), /^token=\[secret token\]/);
  assert.deepEqual(must(await store.given.of(activation)), []);
});

test('F30: a log whose secrets nobody can know any more is withheld, and deleted at its end', async (t) => {
  const { bench, keyFile, activation, log } = await rebooted(t);
  rmSync(keyFile);
  assert.equal((await bench.driver.logTail('game', activation, 9))[0], '[withheld: secret-key-unusable]');
  await bench.driver.retire('game', activation);
  assert.equal(existsSync(log), false);
});

test('the values of a process that an older daemon started are remembered when it is taken up', async (t) => {
  const { store } = await storeBench(t);
  const bench = new Bench(t);
  const { activation } = await bench.mint(leaky(bench));
  const redactors = new Redactors(bench.options.roots.runtime, store.given);
  redactors.adopt('game', activation);
  // Forgetting waits for what is being adopted.
  await redactors.forget('act-other');
  rmSync(bench.options.roots.runtime, { recursive: true });
  assert.equal((await redactors.of(activation)).redact('hunter2-and-more'), '[secret token]');
});
