import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evidence, NEW, transaction } from '../../testing/samples.ts';
import { candidateContext } from '../candidate/intent.ts';
import { decideBy } from '../steps/steps.ts';
import { withDatabase } from '../testing/migration.ts';
import { chooseOverlap } from './overlap.ts';

const STATE = { phase: 'activation-issued', subject: NEW.subject, launch: { step: 'issued', id: 'act-new' } } as const;

test('P1: an incumbent whose plan has no overlap stops first, and that is recorded once', () => {
  const e = evidence({ plans: { ...evidence({}).plans, [NEW.subject.plan]: withDatabase(NEW.plan) } });
  const chosen = (more = {}) => decideBy(chooseOverlap(candidateContext(transaction(STATE, more), e, STATE)));
  assert.partialDeepStrictEqual(chosen(), { kind: 'persist', stopsFirst: true });
  assert.equal(chosen({ stopsFirst: true }), undefined);
});
