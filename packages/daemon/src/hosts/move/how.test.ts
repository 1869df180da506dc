import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { examplePlan } from '@idunn/config/testing';
import { entrancesOf } from './entrances.ts';
import { howMembersMove } from './how.ts';

const plan = examplePlan();
const route: RouteContract = {
  ...(plan.route ?? assert.fail()),
  listen: { host: '0.0.0.0', port: 443 },
  redirect: { host: '0.0.0.0', port: 80 },
  names: ['*.a.org', 'a.org'],
  tls: { certificates: [], acme: true },
};
const CURRENT = { forwarding: {}, changes: {} };

function how(change: Partial<RouteContract>, raven: object = CURRENT, forwards = true) {
  const hosts = new Map(Object.entries({ crow: CURRENT, raven })) as never;
  const moved = howMembersMove([{ ...plan, route: { ...route, ...change } }], hosts, {
    service: plan.target,
    forwards,
  });
  return moved.members.get(plan.target)?.isForwarded ?? moved.unforwarded.join();
}

test('requests are forwarded unless something stands against it, which the operator is told', () => {
  assert.equal(how({}), true);
  assert.equal(how({}, CURRENT, false), '');
  assert.match(String(how({}, {})), /the agent of raven is too old/);
  assert.match(String(how({ listen: { host: '127.0.0.1', port: 80 }, redirect: null })), /only on the machine itself/);
  assert.match(String(how({ protocol: 'tcp' })), /no website/);
});

test('the old machine tries plain HTTP first, and only addresses at which the route listens', () => {
  assert.deepEqual(entrancesOf(route, ['203.0.113.9', '2001:db8::9']), [
    { host: '203.0.113.9', port: 80 },
    { host: '203.0.113.9', port: 443, tlsName: 'a.org' },
  ]);
  assert.deepEqual(entrancesOf({ ...route, redirect: null }, ['10.0.0.9'], 'web2.a.org'), [
    { host: 'web2.a.org', port: 443, tlsName: 'a.org' },
  ]);
});
