import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LocalService } from '../../ports/services.ts';
import { decideService } from '../decide-service.ts';
import { aLocal, atHome, COPY, claimOf, gist, RELEASE } from '../testing/evidence.ts';
import { aClaim } from '../testing/peers.ts';

const CLAIM = { ...aClaim('shop', 'a'), release: RELEASE };
const whilePinned = (local: Partial<LocalService>) =>
  decideService(atHome({ ...CLAIM, pinned: COPY }, { local: aLocal(local) }));

test('R10: a copy stays pinned until the migration is over, and not for a build that is queued behind it', () => {
  assert.equal(gist(whilePinned({ busy: true, isSwitching: true })), 'idle');
  assert.equal(gist(whilePinned({ isMigrating: true, state: 'stopped' })), 'copy-pinned');
  assert.equal(gist(whilePinned({ busy: true })), 'unpin');
});

test('a service that is stopped in an unfinished migration stays down and pinned', () => {
  const claim = claimOf(whilePinned({ isMigrating: true, state: 'stopped', wanted: 'down' }));
  assert.deepEqual([claim?.wanted, claim?.pinned], ['down', COPY]);
});

test('the claim gets the schemas only once every member can read them', () => {
  const schemas = { current: 'shop/2', left: ['shop/1'] };
  const under = (floor: number) => decideService(atHome(CLAIM, { floor, local: aLocal({ schemas }) }));
  assert.deepEqual([gist(under(1)), claimOf(under(2))?.schemas], ['idle', schemas]);
});
