import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { NOW, OLD } from '../../testing/samples.ts';
import { decideContinuity } from '../restart/continuity.ts';
import type { ContinuityEvidence } from '../restart/restart-steps.ts';
import { evidence } from '../testing/continuity.ts';
import { IN_CLUSTER, podSet } from '../testing/pods.ts';
import { PODS_MISSING_MS } from './keep-pods.ts';

function next(more: Partial<ContinuityEvidence>): string {
  const decision = decideContinuity(evidence({ ...IN_CLUSTER, plan: { ...OLD.plan, route: null }, ...more }));
  if (decision.kind === 'rest') return decision.concerns.map(({ code }) => code).join();
  return decision.kind === 'act' ? decision.effect.kind : decision.kind;
}

test('a missing pod is an incident only once the cluster has had time to replace it', () => {
  const pods = seen(podSet(0, 1));
  assert.equal(next({ pods }), '');
  assert.equal(next({ pods, missingSinceMs: NOW.monotonicMs - PODS_MISSING_MS }), 'replicas-missing');
});

test('I10: pods that cannot be read count as neither ready nor missing', () => {
  assert.equal(next({ pods: unknown('forbidden') }), 'admitted-unjudged');
});

test('I8: a changed count is put back, unless a hold may be engaged', () => {
  assert.equal(next({ pods: seen(podSet(2, 2)) }), 'scale');
  assert.equal(next({ pods: seen(podSet(2, 2)), hold: unknown('damaged') }), '');
});
