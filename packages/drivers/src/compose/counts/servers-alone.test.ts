import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serversOn } from './servers-alone.ts';

const FILES = [{ path: 'files/data/postgres', engine: 'postgres' }] as const;
const DB = { name: 'db', isServer: true, isWebsite: false, mounts: ['files/data/postgres'], ports: [5_432] };

test('an app behind a proxy does not start before the count, although it mounts the database’s files', () => {
  const app = { ...DB, name: 'app', mounts: ['files/data'], ports: [8_080] };
  assert.deepEqual(serversOn(FILES, [app, DB]), ['db']);
  assert.deepEqual(serversOn(FILES, [app]), []);
});

test('neither a website nor a server on other files starts before the count', () => {
  assert.deepEqual(serversOn(FILES, [{ ...DB, isWebsite: true }]), []);
  assert.deepEqual(serversOn(FILES, [{ ...DB, mounts: ['volumes/other'] }]), []);
});
