import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Claim } from '../model/claim.ts';
import { whyNowhere } from './choose.ts';
import { planDrain, planRebalance } from './planned-moves.ts';
import { clientsOf, serversOf, setOf } from './sets.ts';
import { aClaim, aPeer } from './testing/peers.ts';

function using(service: string, beside: readonly string[] = [], home = 'a', memoryBytes = 100): Claim {
  const claim = aClaim(service, home);
  return { ...claim, needs: { ...claim.needs, memoryBytes, beside } };
}

const names = (claims: readonly Pick<Claim, 'service'>[]): string => claims.map(({ service }) => service).join(' ');

test('a set has all that its names connect, clients first, in whatever order the claims were read', () => {
  const db = using('db');
  const claims = [db, using('wiki', ['db', 'network:x']), using('shop', ['db']), using('z', ['network:x']), using('y')];
  for (const read of [claims, claims.toReversed()]) assert.equal(names(setOf(db, read)), 'shop wiki db z');
  assert.equal(names(clientsOf(db, claims)), 'shop wiki');
  const removed = claims.map((claim) => (claim.service === 'wiki' ? { ...claim, wanted: 'removed' as const } : claim));
  assert.equal(names(setOf(db, removed)), 'shop db');
});

test('of two services that use each other, only one waits', () => {
  const claims = [using('one', ['other']), using('other', ['one'])];
  assert.equal(claims.flatMap((claim) => serversOf(claim, claims)).length, 1);
});

test('a member needs room for the whole set, and a drain or a rebalance sends all of it to one member', () => {
  const shop = using('shop', ['db'], 'a', 100);
  const claims = [using('db', [], 'a', 300), shop, using('blog', [], 'a', 500)];
  const small = aPeer('b', { offer: { memoryBytes: 350 } });
  assert.equal(whyNowhere(shop, null, [aPeer('a'), small], claims), 'b has too little free memory');

  const peers = [aPeer('a'), aPeer('b'), aPeer('c')];
  const [db, app, blog] = planDrain('a', peers, claims).map(({ to }) => to);
  assert.deepEqual([db === app, app === blog], [true, false]);
  const moves = planRebalance([aPeer('a'), aPeer('b')], [...claims.slice(0, 2), using('blog', [], 'a', 590)]);
  assert.equal(names(moves), 'shop db');
});
