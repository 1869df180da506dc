import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TRANSPARENT_MEMBER } from '@idunn/config/model/stand-ins';
import { hidingPortsIn } from './hidden-clients.ts';

const CONTAINER = { host: '172.27.0.2', port: 80 };
const publicPort = (port: number) => ({ host: '0.0.0.0', port });

function hiding(route: object, member: object): readonly number[] {
  const members = [{ activation: 'act', backend: CONTAINER, ...member }];
  return hidingPortsIn({
    protocol: 'http',
    listen: publicPort(8080),
    names: [],
    members,
    ...route,
  } as never);
}

test('a public TCP port hides its clients unless the router connects from stand-ins', () => {
  assert.deepEqual(hiding({ protocol: 'tcp' }, { activation: 'published-port' }), [8080]);
  assert.deepEqual(hiding({ protocol: 'tcp' }, { activation: TRANSPARENT_MEMBER }), []);
  const local = { protocol: 'tcp', listen: { host: '127.0.0.1', port: 25 } };
  assert.deepEqual(hiding(local, { activation: 'published-port' }), []);
});

test('so does a website, if it is a container’s and has no domain', () => {
  assert.deepEqual(hiding({}, {}), [8080]);
  assert.deepEqual(hiding({ names: ['shop.example'] }, {}), []);
  assert.deepEqual(hiding({}, { backend: { host: '127.0.0.1', port: 80 } }), []);
  const websites = [{ name: 'api', listen: publicPort(9000), names: [] }];
  assert.deepEqual(hiding({ websites }, { websites: { api: CONTAINER }, transparentWebsites: [''] }), [9000]);
});
