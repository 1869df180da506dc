import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CANDIDATE, NEW } from '../../testing/samples.ts';
import { swapOf } from '../handover/fence.ts';
import { effectKey } from './effect-keys.ts';
import type { Effect } from './effects.ts';

test('I5: effects for another activation, epoch, nonce or side of the gate have different keys', () => {
  const { document, observed } = CANDIDATE;
  const effects = ['one', 'two'].flatMap((activation) =>
    [5, 6].flatMap((epoch): Effect[] => [
      { kind: 'grant', grant: { activation, stateId: 'app-state', epoch } },
      swapOf(NEW.subject, NEW.plan, { from: { epoch: 4, activation: null }, to: { epoch, activation } }),
      { kind: 'echo', plan: NEW.subject.plan, activation, nonce: `nonce-${epoch}` },
    ]),
  );
  effects.push(
    { kind: 'publish-activation', document, observed },
    { kind: 'publish-activation', document, observed: { ...observed, gate: 'waiting' } },
  );
  assert.equal(new Set(effects.map(effectKey)).size, effects.length);
});
