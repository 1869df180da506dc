import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import type { FleetReading } from '../../core/fleet/fleet-source.ts';
import { whyServerStays } from './servers.ts';

const SERVER = { target: 'shop-postgres', part_of: 'shop', source: { server: 'postgres' }, secret: {} };
const userNamed = (target: string) => ({ target, secret: { postgres: { server: SERVER.target } } });
const PLAN = { state: { postgres: { secret: { storedFor: SERVER.target } } } } as unknown as Plan;

async function reasonFor(bound: readonly string[], deployed: readonly string[], deleteState: boolean) {
  const bindings = new Map([SERVER, ...bound.map(userNamed)].map((binding) => [binding.target, { binding }]));
  const reading = { fleet: { bindings }, targets: ['blog', 'shop', SERVER.target] } as unknown as FleetReading;
  const planOf = async (target: string) => (deployed.includes(target) ? PLAN : null);
  return (await whyServerStays(reading, planOf, { target: SERVER.target, deleteState }))?.reason ?? '';
}

test('a server stays for a service with a store in it, even if its binding has a fault', async () => {
  assert.match(await reasonFor(['shop'], ['shop'], false), /holds the database of shop/);
  assert.match(await reasonFor([], ['blog'], false), /holds the database of blog/);
  assert.equal(await reasonFor(['shop'], [], true), '');
});

test('the data that another app left at its removal is not deleted with the server', async () => {
  assert.match(await reasonFor(['shop', 'blog'], [], true), /may still hold the database of blog/);
  assert.equal(await reasonFor(['shop', 'blog'], [], false), '');
});
