import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetRecord } from '../../records/target.ts';
import { evidence, NEW, NOW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { CUT } from '../testing/migration.ts';
import { isFarRollback } from './far-rollback.ts';

const PREVIOUS = { ...NEW.subject, release: 'sha256:0', revision: 'previous' } as const;
const admissions = [OLD.subject, PREVIOUS, NEW.subject].map((one) => ({
  ...one,
  transaction: 'tx-1',
  admittedAt: NOW,
}));

function isFar(subject: typeof NEW.subject, more: Partial<TargetRecord> = {}, actor = 'ada'): boolean {
  const tx = transaction({ phase: 'sealed', plan: subject.plan, subject });
  const request = { kind: 'rollback', to: subject.revision } as const;
  return isFarRollback({ ...tx, request, actor }, evidence({ target: { ...TARGET, admissions, ...more } }), subject);
}

test('only code from before the previous release is far', () => {
  assert.deepEqual([isFar(OLD.subject), isFar(PREVIOUS), isFar(NEW.subject)], [false, false, true]);
});

test('the way back from a failed deployment, and the watch’s, are never far', () => {
  assert.deepEqual([isFar(NEW.subject, { cut: CUT }), isFar(NEW.subject, {}, 'watch')], [false, false]);
});
