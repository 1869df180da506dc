import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen, unknown } from '@idunn/kernel';
import type { DeployState } from '../../records/transaction.ts';
import { FREEZE, TARGET, transaction } from '../../testing/samples.ts';
import { follow, refusedWith, written } from '../testing/follow.ts';
import { CUT } from '../testing/migration.ts';

const removal = (state: DeployState, deleteState = false) =>
  transaction(state, { request: { kind: 'remove', deleteState } });
const erased = { erase: 'erased' };

test('I8: a freeze that is engaged or unreadable refuses a removal before it takes the target', () => {
  const planned = removal({ phase: 'planned' });
  for (const freeze of [seen(FREEZE), unknown('it is damaged')]) {
    const { result, target } = written(planned, {}, { 'read-freeze': freeze });
    assert.deepEqual([result?.outcome, result?.refusal?.code, target], ['rejected', 'removal-frozen', undefined]);
  }
  assert.equal(written(planned, {}, { 'read-freeze': absent }).state.phase, 'stopping');
});

test('the state is deleted only on request', () => {
  const parts = (deleteState: boolean) =>
    follow(removal({ phase: 'removing', cleared: false }, deleteState), {}, erased).asked;
  assert.deepEqual(parts(false), ['erase route', 'erase observer', 'erase files']);
  assert.deepEqual(parts(true), ['erase route', 'erase observer', 'erase state', 'erase files']);
});

test('I6: the records go only after the rest is recorded as gone, and the target’s own goes last', () => {
  const { asked, decision } = follow(removal({ phase: 'removing', cleared: true }), {}, erased);
  assert.ok(decision.kind === 'persist');
  assert.deepEqual([asked, decision.forgets, decision.result?.outcome], [['erase records'], true, 'done']);
});

test('a part that cannot be deleted is an incident, and is tried again', () => {
  const by = { actor: 'ada', tenant: 'local' };
  const answers = refusedWith({ kind: 'erase', part: 'route', transaction: 'tx-1', by }, 'driver-fault', 9);
  const { decision } = follow(removal({ phase: 'removing', cleared: false }), { answers }, erased);
  assert.ok(decision.kind === 'wait' && decision.wakeAtMs !== null);
  assert.equal(decision.incident, 'removal-incomplete');
});

test('a half-migrated state is not left behind without its record', () => {
  const after = (whole: boolean, deleteState: boolean) => {
    const target = { ...TARGET, cut: { ...CUT, whole } };
    const { result, state } = written(
      removal({ phase: 'planned' }, deleteState),
      { target },
      { 'read-freeze': absent },
    );
    return result?.refusal?.code ?? state.phase;
  };
  assert.deepEqual(
    [after(false, false), after(false, true), after(true, false)],
    ['migration-unfinished', 'stopping', 'stopping'],
  );
});
