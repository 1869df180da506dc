import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Claim } from '../../model/claim.ts';
import { atHome, evidence } from '../testing/evidence.ts';
import { aClaim } from '../testing/peers.ts';
import { awaitedServers, followsTo, whyApart } from './together.ts';

const needs = { beside: ['db'], storeIn: 'db' };

test('a server follows only once its leader and every other client have left', () => {
  const [db, gone] = [aClaim('db', 'a'), aClaim('shop', null, { needs, next: 'b' })];
  const to = (leader: Claim, ...others: readonly Claim[]) =>
    followsTo(evidence(db, { claims: [db, leader, ...others] }), db, leader);
  const waiting = aClaim('shop', 'a', { needs, next: 'b' });
  assert.deepEqual([to(waiting), to(gone, aClaim('wiki', 'a', { needs })), to(gone)], [null, null, 'b']);
});

test('a client waits for a server that is away or about to leave, and not for one that is down', () => {
  const shop = aClaim('shop', 'a', { needs });
  const awaited = (db: Claim, its = evidence(db)) =>
    awaitedServers(evidence(shop, { claims: [shop, db], siblings: [its] }), shop).join();
  const [here, leaving] = [aClaim('db', 'a'), aClaim('db', 'a', { next: 'b' })];
  assert.deepEqual([awaited(aClaim('db', 'b')), awaited(leaving, atHome(leaving))], ['db', 'db']);
  assert.deepEqual([awaited(here, atHome(here)), awaited(aClaim('db', 'b', { wanted: 'down' }))], ['', '']);
});

test('no release ties two machines, and no migration runs while its server is away', () => {
  const [alone, tied, away] = [aClaim('shop', 'a'), aClaim('shop', 'a', { needs }), aClaim('db', 'b')];
  const whyNot = (claims: readonly Claim[], migrates: boolean) =>
    whyApart(evidence(alone, { claims }), 'shop', tied.needs, migrates)?.remedy;
  const remedy = 'Run idunn move db a, and deploy again.';
  assert.deepEqual([whyNot([alone, away], false), whyNot([alone, aClaim('db', 'a')], true)], [remedy, undefined]);
  assert.deepEqual([whyNot([tied, away], false), whyNot([tied, away], true)], [undefined, remedy]);
});
