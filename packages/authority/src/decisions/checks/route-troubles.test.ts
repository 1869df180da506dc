import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import type { RouteState } from '../../ports/route-port.ts';
import { routeTroubles } from './route-troubles.ts';

const codes = (contract: Partial<RouteContract>, served: Evidence<object>): readonly string[] =>
  routeTroubles({ name: 'app', ...contract } as RouteContract, served as Evidence<RouteState>).map(({ code }) => code);

test('a proxy that is down, lags or was edited is named; the router has incidents of its own', () => {
  const proxied = { proxy: { driver: 'nginx' } } as Partial<RouteContract>;
  assert.deepEqual(codes(proxied, unknown('no answer')), ['proxy-unreachable']);
  assert.deepEqual(codes({}, unknown('no answer')), []);
  assert.deepEqual(codes(proxied, absent), []);
  assert.deepEqual(codes(proxied, seen({ members: [] })), []);
  for (const kind of ['lagging', 'edited']) {
    assert.deepEqual(codes(proxied, seen({ members: [], amiss: { kind, because: 'why' } })), [`proxy-${kind}`]);
  }
});

test('a route with a member needs the allow that its plan asks for', () => {
  const members = [{}];
  assert.deepEqual(codes({ firewall: true }, seen({ members, firewall: true })), []);
  assert.deepEqual(codes({ firewall: true }, seen({ members, firewall: 'nft failed' })), ['firewall-not-applied']);
  assert.deepEqual(codes({ firewall: true }, seen({ members })), ['firewall-not-applied']);
  assert.deepEqual(codes({ firewall: true }, seen({ members: [] })), []);
  assert.deepEqual(codes({}, seen({ members })), []);
});
