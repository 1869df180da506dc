import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import { dispatchDrivers } from './dispatch.ts';
import type { ServiceDriver } from './port.ts';

type Launches = Evidence<readonly { readonly activation: string; readonly pid: null }[]>;

function runningOf(...answers: readonly Launches[]) {
  const all = answers.map((answer) => ({ workload: { running: async () => answer } }) as unknown as ServiceDriver);
  const none = () => assert.fail('a list concerns every driver');
  return dispatchDrivers({ all, ofPlan: none, ofRecord: none }).workload.running('shop');
}

const launch = (activation: string) => ({ activation, pid: null });

test('a target that has changed its kind is listed with the launches of both drivers', async () => {
  assert.deepEqual(await runningOf(seen([launch('a')]), seen([launch('b')])), seen([launch('a'), launch('b')]));
  assert.deepEqual(await runningOf(absent, seen([launch('b')])), seen([launch('b')]));
});

test('I10: no list claims that nothing runs while a driver cannot tell', async () => {
  assert.deepEqual(await runningOf(absent, absent), absent);
  assert.deepEqual(await runningOf(seen([]), unknown('no answer')), unknown('no answer'));
});
