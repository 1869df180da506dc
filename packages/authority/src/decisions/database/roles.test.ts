import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { evidence, NEW } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import { decideBy } from '../steps/steps.ts';
import { withDatabase } from '../testing/migration.ts';
import { lockOut, lockOutOf } from './roles.ts';

test('P2: a lock-out is done only once the server has confirmed it', () => {
  const plan = withDatabase(NEW.plan);
  const effect = lockOutOf(plan, 'act-old');
  assert.ok(effect);
  const [unconfirmed, confirmed] = [refused(refusal('fence-not-proven', '')), ok('locked-out' as const)].map(
    (outcome) => {
      const answers = { [effectKey(effect)]: { effect, outcome, atMs: 0, attempts: 1 } };
      return lockOut(evidence({ answers }), plan, 'act-old').next().done;
    },
  );
  assert.partialDeepStrictEqual(decideBy(lockOut(evidence({}), plan, 'act-old')), { effect });
  assert.deepEqual([unconfirmed, confirmed], [false, true]);
  assert.equal(lockOutOf(NEW.plan, 'act-old'), null);
});
