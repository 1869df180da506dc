import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Claim } from '../../model/claim.ts';
import { aTenure, evidence, RELEASED } from '../testing/evidence.ts';
import { aClaim, aPeer } from '../testing/peers.ts';
import { isInCut, readEveryMs } from './reading.ts';

const claim = aClaim('shop', 'b');
const services = [
  { service: 'shop', stamp: 1, claim: claim.write, state: 'serving', sending: null, arrival: null },
] as const;

test('a claim at rest costs no requests; it is read when its home is silent or a router names a higher stamp', () => {
  const peers = (silentMs: number): ReturnType<typeof aPeer>[] => [
    aPeer('a'),
    aPeer('b', { beat: { services }, silentMs }),
  ];
  assert.equal(readEveryMs(evidence(claim, { peers: peers(0) }), 0), null);
  assert.equal(readEveryMs(evidence(claim, { peers: peers(20_000) }), 0), 1_000);
  assert.equal(readEveryMs(evidence(claim, { peers: peers(0), heardStamp: 2 }), 0), 1_000);
});

test('a next home that is ready reads often, but not for ever', () => {
  const following = { stamp: 1, pace: 'close', state: 'current', problem: null } as const;
  const ready = evidence({ ...claim, next: 'a' }, { following });
  assert.deepEqual([readEveryMs(ready, 0), readEveryMs(ready, 60_000)], [25, 250]);
});

test('a next home slows down only a little when its copy falls behind, and once the claim is open', () => {
  const following = { stamp: 1, pace: 'close', state: 'current', problem: null } as const;
  const behind = evidence({ ...claim, next: 'a' }, { following: { ...following, state: 'fetching' } });
  const open = evidence({ ...claim, next: 'a', home: null, source: RELEASED }, { following });
  assert.deepEqual([readEveryMs(behind, 0), readEveryMs(open, 0)], [250, 250]);
});

test('an old home reads often until the take, and is in the cut until the new home has settled', () => {
  const open = { ...aClaim('shop', 'a'), home: null, source: RELEASED };
  const taken = { ...open, home: claim.home, stamp: 2, settled: false };
  const seenAs = (now: Claim, claimKnownForMs = 0) => {
    const e = evidence(now, { tenure: aTenure('releasing', open), claimKnownForMs });
    return [readEveryMs(e, 0), isInCut(e)];
  };
  assert.deepEqual(seenAs(aClaim('shop', 'a')), [null, true]);
  assert.deepEqual(seenAs(open), [25, true]);
  assert.deepEqual(seenAs(taken), [250, true]);
  assert.deepEqual(seenAs(taken, 60_000), [1_000, false]);
  assert.deepEqual(seenAs({ ...taken, settled: true }), [1_000, false]);
});
