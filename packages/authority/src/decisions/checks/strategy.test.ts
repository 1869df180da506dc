import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { evidence, INCUMBENT, NEW, OLD } from '../../testing/samples.ts';
import { endsFirst } from './strategy.ts';

const stopsIncumbent = (successor: Partial<Plan>, incumbent: Partial<Plan>): boolean =>
  endsFirst(evidence({ plans: { [OLD.subject.plan]: { ...OLD.plan, ...incumbent } } }), { ...NEW.plan, ...successor }, [
    INCUMBENT,
  ]);

test('I1: the incumbent stops first if either plan rules out overlap or the epoch as a fence', () => {
  const { state } = NEW.plan;
  assert.ok(state !== null);
  assert.equal(stopsIncumbent({}, {}), false);
  const changes: Partial<Plan>[] = [
    { rollout: { strategy: 'stop-then-start', reason: 'it owns a port' } },
    { state: { ...state, fence: 'tree-empty' } },
    { state: { ...state, lease: 'file' } },
  ];
  for (const change of changes) {
    assert.deepEqual([stopsIncumbent(change, {}), stopsIncumbent({}, change)], [true, true], JSON.stringify(change));
  }
});
