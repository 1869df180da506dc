import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DatabaseFindings } from '../../records/migration.ts';
import { evidence, NEW, OLD, TARGET } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { CUT, FINDINGS, MIGRATION, withDatabase } from '../testing/migration.ts';
import { incumbentOn, withFindings } from './findings.ts';

const PLAN = withDatabase(NEW.plan);
const plans = { [OLD.subject.plan]: withDatabase(OLD.plan) };

function way(found: Partial<DatabaseFindings>, given: Partial<DeployEvidence> = {}): string {
  const rehearsed = { ...MIGRATION, to: MIGRATION.from };
  const { overlap, withoutBackup } = withFindings(evidence({ plans, ...given }), PLAN, rehearsed, {
    ...FINDINGS,
    ...found,
  });
  return `${overlap ? 'overlap' : 'exclusive'}${withoutBackup ? '' : ', backup'}`;
}

test('builds overlap only beside an incumbent that permits it and survives', () => {
  assert.equal(way({}), 'overlap, backup');
  assert.equal(way({ breaksOld: ['drops events.note'] }), 'exclusive, backup');
  assert.equal(way({}, { target: { ...TARGET, admitted: null } }), 'exclusive, backup');
  assert.equal(way({}, { plans: { [OLD.subject.plan]: OLD.plan } }), 'exclusive, backup');
});

test('a deployment that changes nothing needs no backup, unless a migration is unfinished', () => {
  assert.equal(way({ changesState: false }), 'overlap');
  assert.equal(way({ changesState: false }, { target: { ...TARGET, cut: CUT } }), 'exclusive, backup');
});

test('the rehearsal tries the incumbent only if that uses the database', () => {
  assert.equal(incumbentOn(evidence({ plans }), PLAN)?.release, OLD.subject.release);
  assert.equal(incumbentOn(evidence({}), PLAN), undefined);
});
