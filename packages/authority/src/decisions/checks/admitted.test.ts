import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestJson, seen } from '@idunn/kernel';
import type { Correlation } from '../../ports/observer-port.ts';
import { alive, correlation, evidence, launchOf, OLD, routeTo, rows, TARGET } from '../../testing/samples.ts';
import { type DeployEvidence, NOT_READ } from '../steps/evidence.ts';
import { standsAsAdmitted } from './admitted.ts';

const present = { state: 'active', epoch: 4, sequence: 2, observedAtMs: 0, fresh: true } as const;
const ready = { receipt: digestJson('receipt'), activation: 'act-old', epoch: 4, sequence: 2, observedAtMs: 0 };

function status(more: Partial<DeployEvidence>, said: Partial<Correlation> = {}) {
  assert.ok(TARGET.admitted !== null);
  const slot = alive(launchOf(OLD, 'act-old', 11), {
    correlation: seen(correlation(OLD, 'act-old', { present, ready, ...said })),
  });
  return standsAsAdmitted(
    evidence({ route: seen(routeTo('act-old')), slots: { 'act-old': slot }, ...more }),
    TARGET.admitted,
  );
}

test('I3, I4: the admitted replica serves only while lease, route and observer all say so', () => {
  assert.equal(status({}), 'stands');
  assert.equal(status({ rows: seen(rows(5, 'act-new')) }), 'fallen');
  assert.equal(status({ route: seen(routeTo('act-new')) }), 'fallen');
  assert.equal(status({}, { ready: null }), 'fallen');
  assert.equal(status({}, { present: { ...present, fresh: false } }), 'fallen');
});

test('I10: evidence that was not read leaves the answer unknown', () => {
  for (const more of [{ rows: NOT_READ }, { route: NOT_READ }, { slots: {} }]) assert.equal(status(more), 'unknown');
});
