import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LIMIT, minted, must, mustSee } from '@idunn/authority/testing';
import type { ManagerContract } from '@idunn/config';
import { absent, ok } from '@idunn/kernel';
import { unlinkIfThere } from '@idunn/system/files';
import type { WorkloadDriverOptions } from '../../activations/options.ts';
import { createProcessSupervisor } from '../../process/driver.ts';
import { processFiles } from '../../process/process-files.ts';
import type { ProcessManager } from '../manager.ts';
import { harnessOf, supervisorContract } from './contract.ts';

export interface ManagerUnderTest<Contract extends ManagerContract> {
  readonly contract: Contract;
  /** Each call stands for a restarted daemon. */
  readonly open: (options: WorkloadDriverOptions) => ProcessManager<Contract> | Promise<ProcessManager<Contract>>;
}

/** Runs the supervisor's contract through a manager, and then what only a manager promises. */
export function managerContract<Contract extends ManagerContract>(
  name: string,
  { contract, open }: ManagerUnderTest<Contract>,
): void {
  const make = (options: WorkloadDriverOptions) => {
    const managers = { directory: `${options.roots.runtime}/managed`, open: async () => ok(await open(options)) };
    return createProcessSupervisor({ ...options, managers }, () => assert.fail('nothing is rehearsed'));
  };
  const launch = { manager: contract };
  supervisorContract(
    name,
    make,
    (identity) => ({ ...identity, startTime: '0', controlGroup: `${identity.controlGroup}-earlier` }),
    launch,
  );

  describe(`manager: ${name}`, () => {
    test('a start that was never recorded is found again, and nothing is left after its end', LIMIT, async (t) => {
      const harness = harnessOf(t, make, launch);
      const first = harness.daemon();
      const handle = must(await first.start(await minted(first, harness.request())));
      await harness.begun(handle);
      const { target, activation, identity } = handle;
      const manager = await open(harness.bench.options);
      t.after(() => manager.close());
      const { unit, run } = identity.manager ?? assert.fail('the identity names its manager');
      const running = { kind: 'running', pid: identity.pid, unit, run, changed: null };
      assert.deepEqual(mustSee(await manager.find(activation, contract)), running);
      await unlinkIfThere(processFiles(harness.bench.options.roots.runtime, activation).process);
      const next = harness.daemon();
      assert.deepEqual(mustSee(await next.find(target, activation)), handle);
      assert.equal((await next.stop(handle, 0)).kind, 'gone');
      assert.deepEqual(await manager.find(activation, contract), absent);
      assert.equal(must(await manager.remove(activation, contract)), 'removed', 'remove may be repeated');
    });

    test('remove ends a program that runs, with its descendants', LIMIT, async (t) => {
      const harness = harnessOf(t, make, launch);
      const driver = harness.daemon();
      const handle = must(await driver.start(await minted(driver, harness.request('forking'))));
      await harness.begun(handle);
      const manager = await open(harness.bench.options);
      t.after(() => manager.close());
      must(await manager.remove(handle.activation, contract));
      assert.equal(harness.lives(handle), false, 'remove answers only after the end');
    });
  });
}
