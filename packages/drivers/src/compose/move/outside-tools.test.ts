import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { fakeEngine } from '../testing/fake-engine.ts';
import { outsideToolQuestions } from './outside-tools.ts';
import { PLAIN_LABEL, type PlainContainer } from './plain-project.ts';

const VOLUME = '/var/lib/docker/volumes/shop_db/_data';
const mount = (Source: string, RW = false) => ({ Type: 'bind', Source, Destination: '/in', RW });

async function askedBeside(t: TestContext, others: Record<string, object>, directory = '/srv/shop') {
  const listing = Object.entries(others).map(([name, one]) => ({
    Id: name,
    Names: [`/${name}`],
    Image: name,
    State: 'running',
    ...one,
  }));
  const { engine } = await fakeEngine(t, (path) => (path === '/containers/json' ? [200, listing] : [404, {}]));
  const mounts = [{ ...mount(VOLUME, true), Type: 'volume' }, mount('/srv/shop/files', true), mount('/media', true)];
  const containers = [{ labels: { [PLAIN_LABEL.directory]: directory }, mounts } as unknown as PlainContainer];
  const takeOver = { target: 'shop', from: 'shop', containers, shared: ['/media'] };
  return (await outsideToolQuestions({ engine }, takeOver)).map(({ consent }) => consent.replace('outside-tool:', ''));
}

test('a take-over asks about a manager, and about a Watchtower only if it starts stopped containers', async (t) => {
  assert.deepEqual(await askedBeside(t, {}, '/etc/dokploy/compose/shop/code'), ['dokploy']);
  assert.deepEqual(await askedBeside(t, { watchtower: { Command: '/watchtower --cleanup' } }), []);
  assert.deepEqual(await askedBeside(t, { watchtower: { Command: '/watchtower -S --revive-stopped' } }), [
    'watchtower',
  ]);
});

test('a take-over asks about what reads the copied data, and not about a monitor or shared data', async (t) => {
  const others = {
    reader: { Mounts: [mount('/srv/shop/files')] },
    restic: { Mounts: [mount('/var/lib/docker/volumes')] },
    duplicati: { Mounts: [mount('/', true)] },
    'node-exporter': { Mounts: [mount('/')] },
    borg: { Mounts: [mount('/media')] },
  };
  assert.deepEqual(await askedBeside(t, others), ['reader', 'restic', 'duplicati']);
});

test('a take-over asks about what reads a copied folder beside the project', async (t) => {
  const player = { Mounts: [mount('/srv/shop/files')] };
  assert.deepEqual(await askedBeside(t, { player }, '/srv/shop/code'), ['player']);
});
