import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { ProjectContract } from '@idunn/config';
import { ok, refusal, refused } from '@idunn/kernel';
import type { Compose } from '../program.ts';
import { fakeEngine } from '../testing/fake-engine.ts';
import { lackedNeeds, projectNeeds } from './needs.ts';

const PROJECT = { driver: 'compose' } as ProjectContract;
const PLAIN = { SecurityOptions: [], DockerRootDir: '/var/lib/docker' };
const remapped = (id: number) => ({ SecurityOptions: ['name=userns'], DockerRootDir: `/var/lib/docker/${id}.${id}` });

/** A machine whose Docker has the volume `old`. */
async function machine(t: TestContext, info: object, hasCompose = true) {
  const { engine } = await fakeEngine(t, (path) =>
    ['/info', '/volumes/old'].includes(path) ? [200, info] : [404, {}],
  );
  const find = async () => (hasCompose ? ok('/compose') : refused(refusal('compose-missing', 'It has none.')));
  return { engine, compose: { find } as Compose };
}

async function needsOn(t: TestContext, info: object, ...grants: string[]): Promise<readonly string[]> {
  const needs = await projectNeeds(await machine(t, info), {
    manager: { ...PROJECT, grants },
  });
  return needs.ok ? needs.value : assert.fail(needs.refusal.reason);
}

test('a member needs Compose, and a Docker that maps user ids alike', async (t) => {
  const [plain, mapped] = [await needsOn(t, PLAIN), await needsOn(t, remapped(100_000))];
  assert.deepEqual(await lackedNeeds(await machine(t, PLAIN), plain), []);
  assert.deepEqual(await lackedNeeds(await machine(t, PLAIN, false), plain), ['Docker with Compose']);
  for (const info of [remapped(100_000), { SecurityOptions: ['name=rootless'] }])
    assert.deepEqual(await lackedNeeds(await machine(t, info), plain), ['Docker as root without userns-remap']);
  assert.deepEqual(await lackedNeeds(await machine(t, remapped(100_000)), mapped), []);
  assert.deepEqual(await lackedNeeds(await machine(t, remapped(165_536)), mapped), [
    'Docker with userns-remap to 100000:100000',
  ]);
});

test('a member needs the host’s paths, volumes and networks that the project uses', async (t) => {
  const grants = ['host-path:/:ro', 'device:/dev/no such', 'external-volume:old', 'external-network:lan'];
  const lacked = await lackedNeeds(await machine(t, PLAIN), await needsOn(t, PLAIN, ...grants));
  assert.deepEqual(lacked, ['Docker host path /dev/no such', 'Docker network lan']);
});
