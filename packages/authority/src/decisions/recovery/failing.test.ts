import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Code, refusal } from '@idunn/kernel';
import { laterBy, MEMBER, NEW, transaction } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { givenUp, plan, warming } from '../testing/before-fence.ts';

test('F5: a deadline that passed is told by what was refused last of all that was waited for', () => {
  const refusing = (effect: Effect, code: Code, atMs: number): DeployEvidence['answers'] => {
    const outcome = { ok: false, refusal: refusal(code, `${code} it is`) } as const;
    return { [effectKey(effect)]: { effect, outcome, atMs, attempts: 9 } };
  };
  const issued = transaction({
    phase: 'activation-issued',
    subject: NEW.subject,
    launch: { step: 'issued', id: 'act-new' },
  });
  const missing = refusing({ kind: 'prepare-lease', plan }, 'store-missing', 5);
  assert.equal(givenUp({ now: laterBy(3_600_000) }, issued, missing), 'store-missing');
  assert.equal(givenUp({ now: laterBy(3_600_000) }, issued), 'phase-deadline');
  const route = { kind: 'stage-route', plan, members: [MEMBER] } as const;
  const taken = {
    ...refusing(route, 'route-listener-unavailable', 9),
    ...refusing({ kind: 'write-nonce', plan, nonce: 'n', readers: ['act-new', 'act-old'] }, 'store-busy', 8),
  };
  assert.equal(givenUp({ now: laterBy(3_600_000) }, warming, taken), 'route-listener-unavailable');
});
