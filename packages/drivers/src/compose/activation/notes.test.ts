import assert from 'node:assert/strict';
import { test } from 'node:test';
import { notedAddresses } from './notes.ts';

test('a start notes which websites can answer a client’s own address, apart from their addresses', () => {
  const address = { host: '172.27.0.2', port: 80 };
  const noted = notedAddresses([
    { website: {}, address: { ...address, reachesClients: true }, isUp: true },
    { website: { name: 'inner' }, address: { ...address, reachesClients: false }, isUp: true },
  ]);
  assert.deepEqual(noted, { website: address, websites: { inner: address }, reachingClients: [''] });
});
