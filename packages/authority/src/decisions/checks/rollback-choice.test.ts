import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen } from '@idunn/kernel';
import type { TargetRecord } from '../../records/target.ts';
import { buildOf, evidence, INCUMBENT, NEW, NOW, OLD, rows } from '../../testing/samples.ts';
import { replacementFor } from '../revocation/uses.ts';
import { admissionOf, servedBefore } from '../testing/admissions.ts';
import { withAdmission } from './retention.ts';
import { chooseRelease, whyStateMovedOn } from './rollback-choice.ts';

const [A, B] = [admissionOf('a'), admissionOf('b')];
function chosen(target: TargetRecord, to: string | null): string {
  const outcome = chooseRelease(target, to);
  return outcome.ok ? outcome.value.transaction : outcome.refusal.code;
}

test('the previous release is the one before the admitted one, or before a stranded lease holder', () => {
  const down = { last: OLD.subject, actor: 'ada', tenant: 'local', at: NOW };
  assert.equal(chosen(servedBefore(A, B), null), 'tx-a');
  assert.equal(chosen({ ...servedBefore(A, B), admitted: null, down }, null), 'tx-a');
  assert.equal(chosen({ ...servedBefore(A, B), stranded: { ...INCUMBENT, ...NEW.subject } }, null), 'tx-0');
  assert.equal(chosen(servedBefore(), null), 'nothing-to-roll-back');
});

function admit(target: TargetRecord, name: string, stamp: number): TargetRecord {
  const subject = { ...buildOf(name).subject, plan: NEW.subject.plan };
  const admitted = { ...INCUMBENT, ...subject, transaction: `tx-${name}`, admittedAt: NOW, runningSince: NOW };
  return {
    ...target,
    ...withAdmission({ ...evidence({ target }), home: { kind: 'here', stamp } }, admitted),
    admitted,
  };
}

const STOPPED: TargetRecord = {
  ...admit(servedBefore(), 'a', 1),
  admitted: null,
  down: { last: buildOf('a').subject, actor: 'ada', tenant: 'local', at: NOW },
};

test('a release from before a move is never taken for the previous one, but can be named', () => {
  const back = admit(STOPPED, 'b', 3);
  assert.equal(chosen(back, null), 'rollback-ambiguous');
  assert.equal(replacementFor(back, B.build, undefined), null);
  assert.equal(chosen(back, A.build), 'tx-a');
  assert.equal(chosen(admit(back, 'c', 3), null), 'tx-b');
  // The other machine may have deployed and rolled back.
  assert.equal(chosen(admit(STOPPED, 'a', 3), null), 'rollback-ambiguous');
  assert.equal(chooseRelease(STOPPED, null, { kind: 'here', stamp: 3 }).ok, false);
  assert.equal(chosen({ ...STOPPED, state: { stamp: 3 } }, null), 'rollback-ambiguous');
});

test('a machine that takes its own service again still knows the previous release', () => {
  for (const stamp of [1, 2]) assert.equal(chosen(admit(STOPPED, 'a', stamp), null), 'tx-0');
});

test('a record without stamps knows nothing before its last arrival', () => {
  const arrival = { transaction: 'tx-0', stamp: 3, at: NOW };
  assert.equal(chosen({ ...servedBefore(A), arrival }, null), 'rollback-ambiguous');
  assert.equal(chosen(admit({ ...servedBefore(A), arrival }, 'b', 3), null), 'tx-0');
  const alone = chooseRelease({ ...servedBefore(), arrival }, null);
  assert.match(alone.ok ? '' : alone.refusal.reason, /This machine has no earlier release/);
});

test('a release is named by the beginning of any of its ids', () => {
  for (const id of [B.build, B.build.slice(7, 19), B.revision.slice(0, 7), B.release.slice(0, 15), B.incarnation]) {
    assert.equal(chosen(servedBefore(A, B), id), 'tx-b', id);
  }
  assert.equal(chosen(servedBefore(A), B.build), 'release-not-retained');
});

test('of one commit the latest release is meant; digits that fit two commits are refused', () => {
  assert.equal(chosen(servedBefore(A, { ...B, revision: A.revision }), A.revision), 'tx-a');
  assert.equal(
    chosen(servedBefore({ ...A, revision: 'abcd1' }, { ...B, revision: 'abcd2' }), 'abcd'),
    'rollback-ambiguous',
  );
});

test('a schema that was written since bars the way, also after the lease row has forgotten it', () => {
  const wanted = admissionOf('new');
  const migrated = admissionOf('a', 'events-v2');
  const calm = seen(rows(4, 'act-old'));
  assert.equal(whyStateMovedOn(servedBefore(wanted, migrated), wanted, NEW.plan, calm), null);
  assert.match(whyStateMovedOn(servedBefore(migrated, wanted), wanted, NEW.plan, calm)?.reason ?? '', /as events-v2/);
  assert.equal(whyStateMovedOn(servedBefore(migrated, wanted), wanted, { ...NEW.plan, state: null }, absent), null);
});
