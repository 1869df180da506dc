import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StateContract } from '@idunn/config';
import { type Code, refusal, refused } from '@idunn/kernel';
import { blankTarget, type IntakeContext } from '../intake/intake.ts';
import { recordDelivery } from './record-delivery.ts';

/** Neither the lease nor the journal can write, so an attempt to accept the state fails the test. */
async function deliveryAfter(code: Code): Promise<string> {
  const lease = { adopt: () => Promise.resolve(refused(refusal(code, 'It was refused.'))) };
  const ports = { machineOf: () => 'local', on: () => ({ lease }) };
  const journal = { read: () => Promise.resolve({ value: blankTarget('shop', 'local'), generation: 1 }) };
  const state = { stores: [], postgres: {} } as unknown as StateContract;
  const delivery = await recordDelivery({ ports, journal } as unknown as IntakeContext, 'shop', 2, state);
  return delivery.ok ? delivery.value : delivery.refusal.code;
}

test('I15: a stopped service whose database is gone still gets a home, where it can be restored', async () => {
  assert.equal(await deliveryAfter('store-missing'), 'recorded');
  assert.equal(await deliveryAfter('postgres-unavailable'), 'postgres-unavailable');
});
