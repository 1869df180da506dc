import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, refusal, refused, seen } from '@idunn/kernel';
import { CLAIM, PREPARED } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { givenUp, step, warming } from '../testing/before-fence.ts';

test('I1, I6: a claim that was written for the intent and read back names the same epoch', () => {
  const slow = step({ claim: seen(CLAIM) });
  assert.ok(slow.kind === 'persist' && slow.state.phase === 'incumbent-fenced');
  assert.equal(slow.state.passage.move?.to.epoch, 5);
  // One that an engine before this one wrote is an epoch that may have been granted.
  const standing = Object.fromEntries(Object.entries(PREPARED).filter(([key]) => !key.startsWith('write-claim')));
  const anew = step({ claim: seen(CLAIM), answers: standing });
  assert.ok(anew.kind === 'act' && anew.effect.kind === 'write-claim');
  assert.equal(anew.effect.claim.highestEpoch, 6);
});

test('I1: a claim is written over the one that was read; a fleet that came meanwhile ends the candidate', () => {
  const standing = Object.fromEntries(Object.entries(PREPARED).filter(([key]) => !key.startsWith('write-claim')));
  const asked = (read: DeployEvidence['claim']) => {
    const decision = step({ claim: read, answers: standing });
    assert.ok(decision.kind === 'act' && decision.effect.kind === 'write-claim');
    return decision.effect;
  };
  assert.equal(asked(absent).over, null);
  assert.deepEqual(asked(seen(CLAIM)).over, CLAIM);
  const foreign = refused(refusal('foreign-claim', 'The state was claimed by elsewhere/app meanwhile.'));
  const answers = { [effectKey(asked(absent))]: { effect: asked(absent), outcome: foreign, atMs: 0, attempts: 1 } };
  assert.equal(givenUp({}, warming, answers), 'foreign-claim');
});
