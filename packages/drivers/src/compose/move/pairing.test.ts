import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type OldMount, pairMounts, unpaired } from './pairing.ts';

const old = (target: string, source: string | null, more: Partial<OldMount> = {}): OldMount => ({
  service: 'web',
  target,
  source,
  volume: null,
  namesake: null,
  ...more,
});
const next = (target: string, path: string) => ({ service: 'web', target, path });

test('a volume is found by its name first, and else by its place in the service', () => {
  const mounts = [old('/data', '/v/random'), old('/before', '/v/named', { namesake: 'volumes/data' })];
  assert.equal(pairMounts(mounts, [next('/data', 'volumes/data')])[0]?.source, '/v/named');
  assert.equal(pairMounts(mounts, [next('/data', 'volumes/other')])[0]?.source, '/v/random');
  assert.deepEqual(pairMounts(mounts, [{ ...next('/data', 'volumes/other'), service: 'db' }]), []);
});

test('a folder inside another is copied with it, unless it lies elsewhere', () => {
  const mounts = [old('/app', '/srv/app'), old('/logs', '/srv/app/logs'), old('/media', '/mnt/media')];
  assert.deepEqual(
    pairMounts(mounts, [next('/media', 'files/m'), next('/logs', 'files/logs'), next('/app', 'files')]),
    [
      { source: '/srv/app', path: 'files' },
      { source: '/mnt/media', path: 'files/m' },
    ],
  );
});

test('what is neither copied nor mounted again is left behind', () => {
  const left = [old('/data', '/v/second'), old('/nfs', null, { volume: 'nfs' })];
  const all = [old('/data', '/v/first'), old('/host', '/mnt'), old('/x', '/v/x', { volume: 'external' }), ...left];
  const pairs = pairMounts(all, [next('/data', 'volumes/data'), next('/nfs', 'volumes/nfs')]);
  assert.deepEqual(unpaired(all, pairs, { paths: ['/mnt'], volumes: ['external'] }), left);
});

test('each container of a scaled service gets the anonymous volume of another old one', () => {
  const place = { service: 'worker', target: '/spool' };
  const old = ['/a', '/b'].map((source) => ({ ...place, volume: source, source, namesake: null }));
  const next = ['volumes/one', 'volumes/two'].map((path) => ({ ...place, path }));
  assert.deepEqual(pairMounts(old, next), [
    { source: '/a', path: 'volumes/one' },
    { source: '/b', path: 'volumes/two' },
  ]);
});
