import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { evidence, INCUMBENT, NOW, OLD, rows, TARGET, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import { follow, written } from '../testing/follow.ts';

const gone = transaction(
  { phase: 'stopping', plan: OLD.subject.plan, gone: true },
  { request: { kind: 'down' }, reason: 'moving racks' },
);
const revoked = { rows: seen(rows(5, null)) };

test('I1: the lease of the stopped replica is revoked under the next epoch', () => {
  const decision = decide(gone, evidence({ rows: seen(rows(4, 'act-old')) }));
  assert.ok(decision.kind === 'act' && decision.effect.kind === 'swap');
  assert.deepEqual(decision.effect.move.to, { epoch: 5, activation: null });
});

test('I1: a row that names a stranger, or cannot be read, is left alone', () => {
  for (const read of [seen(rows(9, 'act-theirs')), unknown('the disk is gone')]) {
    const { asked } = follow(gone, { rows: read });
    const closed = read.kind === 'seen' ? ['close-state'] : [];
    assert.deepEqual(asked, [
      `withdraw-expected ${INCUMBENT.incarnation}`,
      'retire act-old',
      'retire-spare',
      ...closed,
    ]);
  }
});

test('down closes the state before it answers', () => {
  assert.equal(follow(gone, revoked).asked.at(-1), 'close-state');
});

test('one commit takes the replica off duty and records who asked, and why', () => {
  const { target, result } = written(gone, revoked);
  const down = { last: OLD.subject, actor: gone.actor, tenant: gone.tenant, reason: 'moving racks', at: NOW };
  const { admissions: _admissions, ...duty } = target ?? {};
  assert.deepEqual([result?.outcome, duty], ['done', { admitted: null, stranded: null, down }]);
});

test('F4: a record without admissions keeps the release that served, so that a rollback can start it', () => {
  const kept = written(gone, revoked).target?.admissions?.map(({ release }) => release);
  assert.deepEqual([TARGET.admissions, kept], [undefined, [OLD.subject.release]]);
});

test('a second down keeps the record of the first', () => {
  const down = { last: OLD.subject, actor: 'bob', tenant: 'local', at: NOW };
  const { target, result } = written(gone, { ...revoked, target: { ...TARGET, admitted: null, down } });
  assert.deepEqual([result?.outcome, target], ['unchanged', undefined]);
});
