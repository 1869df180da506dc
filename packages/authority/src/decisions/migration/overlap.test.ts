import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal, refused, seen } from '@idunn/kernel';
import { evidence, NEW, rows, TARGET, transaction } from '../../testing/samples.ts';
import { candidateContext } from '../candidate/intent.ts';
import { decideBy } from '../steps/steps.ts';
import { OVERLAPPING, withDatabase } from '../testing/migration.ts';
import { grantFor } from './grant.ts';
import { migrateWithOverlap } from './overlap.ts';

/** The decision after a run was refused under epoch 4. The records know epochs up to 5. */
function afterRefusal(epoch: number) {
  const state = {
    phase: 'activation-issued',
    subject: NEW.subject,
    launch: { step: 'issued', id: 'act-new' },
  } as const;
  const [tx, plan] = [transaction(state, { migration: OVERLAPPING }), withDatabase(NEW.plan)];
  const effect = { kind: 'migrate', ...grantFor(tx, NEW.subject, plan, OVERLAPPING) } as const;
  const e = evidence({
    plans: { [NEW.subject.plan]: plan },
    target: { ...TARGET, highestEpoch: 5 },
    rows: seen(rows(epoch, 'act-old')),
    answers: { migrate: { effect, outcome: refused(refusal('migration-grant-void', '')), atMs: 0, attempts: 1 } },
  });
  return decideBy(migrateWithOverlap(candidateContext(tx, e, state)));
}

test('I1, I9: a refused run follows a restart of the incumbent, but no epoch that is missing from the records', () => {
  assert.partialDeepStrictEqual(afterRefusal(4), { why: { code: 'migration-grant-void' } });
  assert.partialDeepStrictEqual(afterRefusal(5), { effect: { kind: 'migrate', epoch: 5 } });
  assert.partialDeepStrictEqual(afterRefusal(6), { why: { code: 'lease-row-unexpected' } });
});
