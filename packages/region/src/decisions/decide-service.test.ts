import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { decideService } from './decide-service.ts';
import type { ServiceEvidence } from './service/evidence.ts';
import { aLocal, atHome, evidence, gist, RELEASED } from './testing/evidence.ts';
import { aClaim } from './testing/peers.ts';

const claim = aClaim('shop', 'a');

test('a home fences itself when it reads another claim, learns of a higher stamp, or was declared ended', () => {
  assert.equal(gist(decideService(atHome(claim))), 'idle');
  for (const more of [
    { claim: seen(aClaim('shop', 'b', { stamp: 2 })) },
    { heardStamp: 2 },
    { standing: 'displaced' },
  ] as const) {
    assert.equal(gist(decideService(atHome(claim, more))), 'record fenced');
  }
});

test('only a member that is present takes, and an action that has just failed rests', () => {
  const open = aClaim('shop', null, { next: 'a', source: RELEASED });
  assert.equal(gist(decideService(evidence(open))), 'write-claim');
  for (const more of [{ standing: 'unknown' }, { standing: 'displaced' }, { resting: ['write-claim'] }] as const) {
    assert.equal(gist(decideService(evidence(open, more))), 'idle');
  }
});

test('a machine takes no claim over a service of its own with that name', () => {
  const open = aClaim('shop', null, { next: 'a', source: RELEASED });
  const takes = (local: ServiceEvidence['local']) => gist(decideService(evidence(open, { local }))) === 'write-claim';
  assert.equal(takes(aLocal({ wanted: 'removed' })), false);
  assert.equal(takes(aLocal({ wanted: 'removed', state: 'stopped', admitted: null })), true);
});
