import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered } from '@idunn/client';
import type { Context } from '../context.ts';
import { hostOf } from './host.ts';
import { reachHome } from './service-home.ts';

const services = [
  { service: 'shop', home: 'web1' },
  { service: 'box', home: 'web3' },
];
const context = {
  client: { region: async () => answered({ machine: 'web1', services }) },
  server: { destination: { host: hostOf('ada@web1') } },
  environment: { directory: '/', argv: ['backup', 'box', '--host', 'ada@web1', '--to', '.'] },
} as unknown as Context;

test('a transfer stays with the server that runs the service, in its region or outside', async () => {
  for (const target of ['shop', 'staging']) assert.deepEqual(await reachHome(context, target), answered(context));
});

test('outside a clone, a transfer with another member is refused with the command for that member', async () => {
  const reached = await reachHome(context, 'box');
  assert.match(reached.ok ? '' : reached.refusal.remedy, /: idunn --host ada@web3 backup box --to \.$/);
});
