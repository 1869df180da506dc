import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DATABASE_KINDS } from '@idunn/kernel/server-kinds';
import { serverHostOf } from './server-host.ts';

test('the host variable of each kind of server is recognized, and the app’s own is not', () => {
  const names = DATABASE_KINDS.map((kind) => `${kind.toUpperCase()}_HOST`);
  for (const name of [...names, 'PGHOST', 'POSTGRESQL_HOST', 'SHOP_VALKEY_HOSTNAME']) {
    assert.equal(serverHostOf(name, 'data.example.org:7000'), 'data.example.org', name);
  }
  assert.equal(serverHostOf('APP_HOST', 'example.org'), undefined);
});
