import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteMember, RoutePort } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { type ContainerMembers, withContainers } from './route.ts';

test('a route that was staged before the start is published with the containers’ addresses', async () => {
  const [published, closed]: [string[], string[]] = [[], []];
  const router: Pick<RoutePort, 'stage' | 'publish'> = {
    stage: async (_target, _contract, [member]) =>
      ok({ stage: `${member?.backend.host} ${member?.websites?.['api']?.host}`, generation: 1 }),
    async publish({ stage }) {
      published.push(stage);
      return ok('published');
    },
  };
  let backend: ReturnType<ContainerMembers['backendOf']> = 'unknown';
  const routes = withContainers(router as RoutePort, {
    backendOf: () => backend,
    serveCanary: async () => null,
    openWaitingPorts: async () => undefined,
    closePorts: async (target) => ok(closed.push(target)),
  });
  const contract = { name: 'shop' } as RouteContract;
  const member = { activation: 'act', backend: { host: '127.0.0.1', port: 1 } } as RouteMember;
  const staged = await routes.stage('shop', contract, [member]);
  assert.ok(staged.ok);
  assert.equal((await routes.publish(staged.value)).ok, false);
  backend = { backend: { host: '172.27.0.2', port: 80 }, websites: { api: { host: '172.27.0.3', port: 8000 } } };
  await routes.publish(staged.value);
  assert.deepEqual([published, closed], [['172.27.0.2 172.27.0.3'], []]);
  await routes.stage('shop', contract, []);
  assert.deepEqual(closed, ['shop']);
});
