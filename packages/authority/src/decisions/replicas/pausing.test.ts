import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evidence, NEW, transaction } from '../../testing/samples.ts';
import { persist } from '../steps/decision.ts';
import { resumeReplicas } from './pausing.ts';

const STATE = { phase: 'activation-issued', subject: NEW.subject, launch: { step: 'issued', id: 'act-new' } } as const;

test('a command that removed replicas brings them back before it ends', () => {
  const ending = persist(STATE, { leaves: 'end' });
  const next = (order: object | null) =>
    resumeReplicas(transaction(STATE), evidence({ replicas: [{ record: null, order } as never] }), ending);
  assert.equal(next(null), ending);
  const resumed = next({ ended: true });
  assert.partialDeepStrictEqual(resumed, { state: { phase: 'scaling' } });
  assert.equal('leaves' in resumed, false);
});
