import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknown } from '@idunn/kernel';
import { follow, written } from '../testing/follow.ts';
import { migrating, vacated } from '../testing/migration.ts';

test('I6: the move that writes the new schema is intended first, and names nobody', () => {
  const { state } = written(migrating({ step: 'ran' }), vacated());
  assert.deepEqual('passage' in state && state.passage?.move?.to, { epoch: 6, activation: null });
});

test('I10: rows that the run left unreadable are waited for', () => {
  const { decision } = follow(migrating({ step: 'ran' }), { ...vacated(), rows: unknown('no such table') });
  assert.equal(decision.kind === 'wait' && decision.incident, 'lease-row-unreadable');
});
