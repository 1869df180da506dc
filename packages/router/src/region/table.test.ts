import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { contractOf } from '../testing/contract.ts';
import { privateAddress } from './address.ts';
import { regionStateSchema } from './schema.ts';
import {
  decideHeard,
  decideRemoved,
  decideSet,
  decideSiteHeard,
  decideWay,
  servesSite,
  whereaboutsOf,
} from './table.ts';

const self = { member: 'a', run: 'boot-1' };
const at = (member: string, stamp: number) =>
  ({ service: 'web', stamp, home: { member, address: `10.0.0.1:${stamp}` }, moving: false }) as const;
const contract = await contractOf();
const here = decideSet(undefined, { ...at('a', 2), contract }, self);

test('R6: the highest stamp wins, whoever says it, and the route stays known', () => {
  assert.equal(decideHeard(here, at('b', 1)), null);
  assert.equal(decideHeard(here, at('b', 2)), null);
  const heard = decideHeard(here, at('b', 3)) ?? assert.fail();
  assert.deepEqual(decideWay(heard, self), { kind: 'onward', address: '10.0.0.1:3' });
  assert.equal(heard.contract, contract);
  assert.deepEqual(decideSet(heard, at('a', 2), self), heard);
});

test('only the daemon makes this machine the home; until it does, requests wait', () => {
  const heard = decideHeard(here, at('a', 3)) ?? assert.fail();
  assert.deepEqual([decideWay(heard, self).kind, whereaboutsOf(heard, self).moving], ['nobody', true]);
  assert.equal(decideWay(decideSet(heard, at('a', 3), self), self).kind, 'here');
});

test('after a reboot the old home is neither served nor told, and its stamp is', () => {
  const rebooted = { ...self, run: 'boot-2' };
  assert.equal(decideWay(here, rebooted).kind, 'nobody');
  assert.deepEqual(whereaboutsOf({ ...here, moving: true }, rebooted), { ...at('a', 2), home: null });
});

test('a service that was removed, or never set, is given no route by what is heard', () => {
  assert.equal(decideHeard(decideRemoved(here), at('a', 2)), null);
  assert.equal(decideHeard(decideRemoved(here), at('b', 3))?.state, 'heard');
  assert.equal(decideHeard(undefined, at('b', 1))?.state, 'heard');
});

test('only an IP address of a private network with a port is an address', () => {
  const good = ['10.0.0.1:7447', '172.31.0.1:1', '192.168.1.1:80', '100.64.0.1:80', '[fd00::1]:80', '[::1]:80'];
  const bad = ['203.0.113.1:80', '172.32.0.1:80', '0.0.0.0:80', '[::]:80', '[2001:db8::1]:80', 'localhost:80'];
  const torn = ['10.0.0.1', '10.0.0.1:0', '10.0.0.1:65536', ''];
  assert.deepEqual(
    [...good, ...bad, ...torn].filter((text) => privateAddress(text).ok),
    good,
  );
});

test('a file of the first version still says where its services are', () => {
  const text = readFileSync(new URL('../golden/router-region-v1.json', import.meta.url), 'utf8');
  const { entries } = regionStateSchema.parse(JSON.parse(text));
  assert.deepEqual(
    entries.map((entry) => decideWay(entry, self).kind),
    ['here', 'onward'],
  );
});

test('a copy of a site is served in the boot that set it, until the home’s router has another release or none', () => {
  const copy = decideSet(undefined, { ...at('b', 2), site: 'one' }, self);
  const servesAfter = (news: Partial<Parameters<typeof decideSiteHeard>[1]>): boolean =>
    servesSite(decideSiteHeard(copy, { member: 'b', run: 'b-1', services: [at('b', 2)], ...news }), self);
  assert.deepEqual([servesSite(copy, self), servesSite(copy, { ...self, run: 'boot-2' })], [true, false]);
  assert.equal(servesSite(decideHeard(copy, at('c', 3)) ?? assert.fail(), self), true);
  const ending = [{ sites: { web: 'two' } }, { sites: {} }, { sites: {}, services: [] }];
  assert.deepEqual(ending.map(servesAfter), [false, false, false]);
  // The same release, an older router, another member, and a home that has just booted.
  const booted = { sites: {}, services: [{ ...at('b', 2), home: null }] };
  const sparing = [{ sites: { web: 'one' } }, {}, { member: 'c', sites: {} }, booted];
  assert.deepEqual(sparing.map(servesAfter), [true, true, true, true]);
});
