import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, describe, type TestContext } from 'node:test';
import { companionPortContract, type JoinHarness, jobPortContract } from '@idunn/authority/testing';
import { digestBytes } from '@idunn/kernel';
import { createSqliteLease } from '@idunn/stores';
import { createJobs } from '../../activations/jobs.ts';
import { createProcessDriver, type ProcessDriver } from '../driver.ts';
import { GatedBench } from '../gate/testing/gated-bench.ts';
import { PlainManager } from '../managed/testing/plain-manager.ts';
import { GROUPS, must, RELEASE } from '../testing/bench.ts';
import { fencingJoined } from './fence.ts';

// One for all tests, because its thread is dear to start.
const lease = createSqliteLease();
after(() => lease.close());

async function serving(t: TestContext, manager?: PlainManager): Promise<JoinHarness> {
  const daemons: ProcessDriver[] = [];
  // Before the bench removes its directory, every daemon has written its last record.
  t.after(async () => {
    for (const daemon of daemons.toReversed()) {
      for (const process of await daemon.joined(handle.activation)) await process.stop(0);
      await daemon.companions('game', handle.activation, []);
      daemon.close();
    }
  });
  const bench = new GatedBench(t, { lease, ...manager?.options(t) });
  t.after(() => lease.release(state));
  const { state } = bench;
  const launch = bench.sleep(manager && { manager: { driver: 'nomad' } });
  const handle = await bench.start(launch, state);
  must(await lease.prepare(state));
  const to = { epoch: 1, activation: handle.activation, release: null, stateSchema: 'v1' };
  await lease.swap(state, { from: { epoch: 0, activation: null }, to, deadlineMs: 10_000 });
  const activation = must(await bench.driver.activation(handle.activation));
  const sealed = { executable: digestBytes(readFileSync(bench.file('sleep'))), entry: null };
  return {
    handle,
    keepsExits: manager !== undefined,
    request: { target: 'game', activation, release: RELEASE, launch, state, name: 'worker', run: 1, sealed },
    daemon() {
      daemons.at(-1)?.close();
      const workload = createProcessDriver(bench.options);
      daemons.push(workload);
      return { workload, jobs: createJobs(workload), lease: fencingJoined(lease, workload) };
    },
    async kill(name) {
      const found = (await daemons.at(-1)?.joined(handle.activation))?.find((one) => one.name === name);
      process.kill(found?.pid ?? assert.fail(`${name} does not run`), 'SIGKILL');
    },
  };
}

describe('with control groups', GROUPS, () => {
  companionPortContract('Linux processes', serving);
  jobPortContract('Linux processes', serving);
  companionPortContract('under a manager', (t) => serving(t, new PlainManager()));
  jobPortContract('under a manager', (t) => serving(t, new PlainManager()));
});
