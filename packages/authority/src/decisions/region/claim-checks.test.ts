import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { HANDOVER, laterBy, NEW, rows, TARGET, transaction } from '../../testing/samples.ts';
import { abortOf, follow, written } from '../testing/follow.ts';
import { HOMES, REGIONAL as plans } from '../testing/region.ts';

const down = transaction({ phase: 'planned' }, { request: { kind: 'down' } });
const building = transaction({ phase: 'materialized', plan: NEW.subject.plan });
const awaited = { ...TARGET, move: 'tx-move' };

test('R1: a command waits while the claim is unknown or moving, and is refused at its deadline', () => {
  for (const home of [HOMES.unknown, HOMES.moving]) assert.equal(follow(down, { plans, home }).decision.kind, 'wait');
  const { result } = written(down, { plans, home: HOMES.unknown, now: laterBy(200_000) });
  assert.deepEqual([result?.outcome, result?.refusal?.code], ['rejected', 'home-unknown']);
});

test('a service of this machine alone can be stopped, whatever the region says of its name', () => {
  assert.equal(written(down, { home: HOMES.elsewhere }).state.phase, 'stopping');
  assert.equal(written(down, { plans, home: HOMES.elsewhere }).result?.refusal?.code, 'service-elsewhere');
});

test('without a region, what still has one can be stopped', () => {
  assert.equal(written(down, { plans }).state.phase, 'stopping');
});

test('a deployment that waits for the claim gives way to the move behind it, and one that can go on does not', () => {
  assert.equal(abortOf(building, { plans, home: HOMES.moving, target: awaited }), 'aborted: service-moving');
  assert.deepEqual(follow(building, { plans, home: HOMES.here, target: awaited }).asked, ['materialize']);
});

test('R1: the claim is read again before the row moves, and before the grant', () => {
  const tx = transaction(HANDOVER);
  for (const read of [rows(4, 'act-old'), rows(5, 'act-new')]) {
    const { asked, decision } = follow(tx, { plans, home: HOMES.unknown, rows: seen(read) });
    assert.ok(decision.kind === 'wait' && decision.what.startsWith('the claim'), JSON.stringify(decision));
    assert.deepEqual(
      asked.filter((key) => /^(swap|grant)/.test(key)),
      [],
    );
  }
});

test('a handover whose service is elsewhere aborts, or leaves what the row names to the leave', () => {
  const tx = transaction(HANDOVER);
  assert.equal(abortOf(tx, { plans, home: HOMES.elsewhere }), 'aborted: service-elsewhere');
  const { target } = written(tx, { plans, home: HOMES.elsewhere, rows: seen(rows(5, 'act-new')) });
  assert.deepEqual([target?.stranded?.document.activation, target?.takenBy], ['act-new', null]);
});
