import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DATABASE_KINDS, DATABASES, SERVER_KINDS, SERVERS } from './server-kinds.ts';

test('the last row that matches a server’s official image is its own, so a fork is told from its original', () => {
  const recognized = SERVER_KINDS.map((kind) => {
    const name = SERVERS[kind].image.replace(/^.*\//, '');
    return DATABASE_KINDS.findLast((one) => DATABASES[one].imageNames.test(name));
  });
  assert.deepEqual(recognized, SERVER_KINDS);
});

test('a binding without a version keeps the version of its files', () => {
  const versions = Object.fromEntries(SERVER_KINDS.map((kind) => [kind, SERVERS[kind].unnamedVersion]));
  assert.deepEqual(versions, { postgres: '17', mysql: '8.4', mariadb: null, redis: '8', valkey: '9' });
});
