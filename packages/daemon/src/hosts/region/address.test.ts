import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findAddress } from './address.ts';

function found(cards: Record<string, string>, peer?: string): unknown {
  const interfaces = Object.entries(cards).map(([name, all]) => [
    name,
    all.split(' ').map((cidr) => ({
      cidr,
      address: cidr.split('/')[0],
      family: cidr.includes(':') ? 'IPv6' : 'IPv4',
      internal: name === 'lo',
    })),
  ]);
  const outcome = findAddress(Object.fromEntries(interfaces), peer);
  return outcome.ok ? outcome.value : (outcome.refusal.detail ?? outcome.refusal.reason);
}

const RENTED = {
  lo: '127.0.0.1/8',
  eth0: '203.0.113.7/32 fe80::1/64',
  docker0: '172.17.0.1/16',
  'br-0123456789ab': '172.18.0.1/16',
};

test('the one private address is found beside public ones and those of containers', () => {
  assert.equal(found({ ...RENTED, enp7s0: '10.0.0.3/32' }, '10.0.0.2'), '10.0.0.3');
  assert.equal(found({ ...RENTED, tailscale0: '100.101.1.2/32 fd7a:115c::1/128' }), '100.101.1.2');
  assert.equal(found({ ...RENTED, wg0: 'fd00::2/64' }), 'fd00::2');
  assert.equal(found(RENTED), 'The server has no address in a private network.');
});

test('the only machine of a region needs no private network', () => {
  assert.deepEqual(findAddress({}, undefined, true), { ok: true, value: '127.0.0.1' });
});

test('of several, only the network of another member decides', () => {
  const cards = { eth0: '10.19.0.5/16', eth1: '10.114.0.3/20' };
  assert.equal(found(cards, '10.114.0.2'), '10.114.0.3');
  assert.deepEqual(found(cards), { addresses: ['10.19.0.5', '10.114.0.3'] });
});
