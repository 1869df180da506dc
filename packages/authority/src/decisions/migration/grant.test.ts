import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, evidence, NEW, transaction } from '../../testing/samples.ts';
import { decideBy } from '../steps/steps.ts';
import { OVERLAPPING, withDatabase } from '../testing/migration.ts';
import { grantFor, revokeGrant } from './grant.ts';

test('I10: a grant counts as unused only once it is revoked and no call of it is under way', () => {
  const grant = grantFor(transaction({ phase: 'planned' }), NEW.subject, withDatabase(NEW.plan), OVERLAPPING);
  const answers = answered([{ kind: 'revoke-migration', ...grant }, null]);
  assert.partialDeepStrictEqual(decideBy(revokeGrant(evidence({}), grant)), { kind: 'act', effect: { overlap: true } });
  assert.partialDeepStrictEqual(decideBy(revokeGrant(evidence({ answers, running: ['migrate'] }), grant)), {
    kind: 'wait',
  });
  assert.equal(decideBy(revokeGrant(evidence({ answers }), grant)), null);
});
