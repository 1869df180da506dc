import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import type { DaemonContext } from '../core/context.ts';
import type { Hosts } from '../hosts/machines/hosts.ts';
import { fleetContainers } from './containers.ts';

const PLAIN = { containers: [], unprotected: [] };
const WITH_IMAGES = { ...PLAIN, movedTags: { shop: 'sha256:a' } };

function statusFrom(agent: (request: object) => object, withImages: boolean) {
  const hosts = { on: () => ({ containers: { status: async (_: string, request: object) => agent(request) } }) };
  const containers = fleetContainers({} as DaemonContext, hosts as unknown as Hosts, { machineOf: () => 'web2' });
  return containers.status('shop', { plan: null, isSettled: true, admittedMs: 0, withImages });
}

test('an agent that cannot look at images still reports its containers', async () => {
  const older = (request: object): object => {
    if (!('withImages' in request)) return PLAIN;
    throw Object.assign(new Error('refused'), { refusal: refusal('agent-too-old', 'The field is unknown.') });
  };
  for (const withImages of [false, true]) assert.deepEqual(await statusFrom(older, withImages), PLAIN);
});

test('a newer agent looks at the images only on request', async () => {
  const newer = (request: object): object => ('withImages' in request ? WITH_IMAGES : PLAIN);
  assert.deepEqual([await statusFrom(newer, false), await statusFrom(newer, true)], [PLAIN, WITH_IMAGES]);
});
