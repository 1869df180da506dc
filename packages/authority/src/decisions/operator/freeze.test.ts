import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen, unknown } from '@idunn/kernel';
import { alive, CANDIDATE, FREEZE, laterBy, NOW } from '../../testing/samples.ts';
import { step, warming } from '../testing/before-fence.ts';

test('I8: a freeze blocks before the intent and stops the clock, and the reading is recorded', () => {
  const held = step({ freeze: seen(FREEZE) });
  assert.ok(held.kind === 'persist' && held.state.phase === 'warming');
  assert.equal(held.clock, 'freeze');
  assert.deepEqual(held.freeze, { phase: 'warming', record: FREEZE.record, admittedAt: null });
  const frozen = {
    ...warming,
    clock: { ...warming.clock, frozenSince: NOW },
    freezes: [{ phase: 'warming', record: FREEZE.record, admittedAt: null }],
  };
  const waiting = step({ freeze: seen(FREEZE), now: laterBy(3_600_000) }, frozen);
  assert.ok(waiting.kind === 'wait');
  assert.deepEqual(
    [waiting.what, waiting.remedy, waiting.untilMs],
    ['the freeze of ops: audit (since 2026-01-01T00:00:00.000Z)', 'idunn freeze clear app', null],
  );
  const thawed = step({ now: laterBy(3_600_000) }, frozen);
  assert.equal(thawed.kind === 'persist' ? thawed.clock : null, 'thaw');
  // A restart of the same incarnation took its place with the observer meanwhile: its deadline ends the wait.
  const displaced = step({ slots: { 'act-new': alive(CANDIDATE, { presence: absent, correlation: absent }) } }, frozen);
  assert.equal(displaced.kind === 'persist' ? displaced.clock : displaced.kind, 'thaw');
});

test('I8, I10: a freeze that cannot be read holds', () => {
  const decision = step({ freeze: unknown('permission denied') });
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'warming' && decision.clock === 'freeze');
});
