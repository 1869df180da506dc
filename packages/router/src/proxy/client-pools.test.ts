import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { LIMITS } from '../limits.ts';
import { ClientPools } from './client-pools.ts';
import type { Pool } from './sides.ts';

type FakePool = Pool & { readonly dial: () => Socket; isRetired: boolean };

function clientPools(): (client: string) => FakePool {
  function open(dial: () => Socket): Pool {
    const pool = { dial, isRetired: false, retire: () => void (pool.isRetired = true) } as FakePool;
    return pool;
  }
  const pools = new ClientPools(open, () => new Socket());
  return (client) => pools.of(client) as FakePool;
}

test('a client keeps its own pool until its last connection has closed', () => {
  const poolOf = clientPools();
  const pool = poolOf('203.0.113.7');
  const [first, second] = [pool.dial(), pool.dial()];
  assert.notEqual(poolOf('203.0.113.8'), pool);
  first.emit('close');
  assert.equal(poolOf('203.0.113.7'), pool);
  second.emit('close');
  assert.notEqual(poolOf('203.0.113.7'), pool);
});

test('the oldest pool makes room for one client too many', () => {
  const poolOf = clientPools();
  const pools = Array.from({ length: LIMITS.clientPools + 1 }, (_, client) => poolOf(String(client)));
  assert.deepEqual(
    pools.filter(({ isRetired }) => isRetired),
    pools.slice(0, 1),
  );
});
