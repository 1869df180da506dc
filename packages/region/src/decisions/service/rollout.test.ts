import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Claim } from '../../model/claim.ts';
import type { SeenMember } from '../../ports/roster.ts';
import { whyKept } from '../sets.ts';
import { aLocal, aTenure, atHome, claimOf, gist, RELEASE } from '../testing/evidence.ts';
import { aClaim, aPeer } from '../testing/peers.ts';
import { abandonRollout, whyRolloutEnded } from './rollout.ts';
import { decideServing } from './serving.ts';

const SPLIT = { revision: 'abc', isSplit: true };
const OPEN = { ...SPLIT, machine: 'a' };
const DRAINED = aPeer('a', { member: { wanted: 'draining' } });
const READY = aPeer('b', {
  beat: { copies: [{ service: 'shop', stamp: 1, state: 'ready', release: RELEASE, problem: null }] },
});

function decide(changes: Partial<Claim>, peers: readonly SeenMember[] = [aPeer('a')], isSplit = true) {
  const claim = aClaim('shop', 'a', changes);
  const local = aLocal(isSplit ? { busy: true, isSwitching: true, rollout: SPLIT } : {});
  return decideServing(atHome(claim, { peers, local, floor: 4 }), aTenure('serving', claim), claim);
}

test('the claim names a rollout while it lasts, and afterwards only one that the region has ended', () => {
  assert.deepEqual(claimOf(decide({}))?.rollout, OPEN);
  assert.equal(gist(decide({ rollout: OPEN })), 'idle');
  const cleared = claimOf(decide({ rollout: OPEN }, undefined, false));
  assert.ok(cleared && !('rollout' in cleared));
  assert.equal(gist(decide({ rollout: { ...OPEN, endedBy: 'drain' } }, undefined, false)), 'idle');
});

test('a drain writes its cause before it cancels, and does neither until the next home is ready', () => {
  assert.equal(claimOf(decide({ rollout: OPEN }, [DRAINED, aPeer('b')]))?.next, 'b');
  assert.equal(gist(decide({ rollout: OPEN, next: 'b' }, [DRAINED, aPeer('b')])), 'idle');
  const rollout = { ...OPEN, endedBy: 'drain' } as const;
  assert.deepEqual(claimOf(decide({ rollout: OPEN, next: 'b' }, [DRAINED, READY]))?.rollout, rollout);
  assert.equal(gist(decide({ rollout, next: 'b' }, [DRAINED, READY])), 'cancel-for-drain');
});

test('a drain does not wait for a canary that is still starting under a pin', () => {
  const pinned = { stamp: 1, positions: {}, untilMs: 0 };
  const rollout = { ...OPEN, endedBy: 'drain' } as const;
  assert.equal(gist(decide({ rollout, pinned }, [DRAINED, aPeer('b')])), 'cancel-for-drain');
});

test('a rollout keeps its service from moves, until a failover ends it', () => {
  const claim = aClaim('shop', 'a', { rollout: OPEN });
  assert.match(whyKept(claim, [claim]) ?? '', /shop has a split/);
  const taken = abandonRollout(claim);
  assert.equal(whyKept(taken, [taken]), null);
  assert.match(whyRolloutEnded(taken) ?? '', /split with abc was aborted, because shop failed over from a/);
});
