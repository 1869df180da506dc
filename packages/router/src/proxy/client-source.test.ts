import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepsAddress, sourceOf } from './client-source.ts';

const subnet = (cidr: string) => [{ family: 'IPv4', cidr }] as const;
const DEVICES = {
  eth0: subnet('192.168.1.5/24'),
  docker0: subnet('172.17.0.1/16'),
  'br-0123456789ab': subnet('172.27.1.1/24'),
  mail: subnet('172.22.1.1/24'),
};

test('a container sees strangers and the LAN as themselves, and other containers as the gateway', () => {
  const kept = (client: string): boolean => keepsAddress(client, '172.22.1.9', DEVICES);
  assert.deepEqual(['203.0.113.7', '192.168.1.77', '10.1.2.3'].map(kept), [true, true, true]);
  assert.deepEqual(['127.0.0.1', '2001:db8::1', '172.17.0.4', '172.27.1.2', '172.22.1.3'].filter(kept), []);
});

test('a client whose address is lost does not pass as the gateway', () => {
  const peers = ['::ffff:203.0.113.7', '127.0.0.1', '2001:db8::1', 'unknown'];
  assert.deepEqual(peers.map(sourceOf), ['203.0.113.7', null, null, '192.0.0.8']);
});
