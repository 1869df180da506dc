import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen } from '@idunn/kernel';
import type { TargetRecord } from '../../records/target.ts';
import { INCUMBENT, NEW, NOW, OLD, rows } from '../../testing/samples.ts';
import { admissionOf, servedBefore } from '../testing/admissions.ts';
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
