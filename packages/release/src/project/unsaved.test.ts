import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyPlan, Binding } from '@idunn/config';
import { questionsOf } from '@idunn/kernel';
import { whyUnsaved } from './unsaved.ts';

const mounts = [
  { source: '/srv/uploads', writable: true },
  { source: '/srv/media', writable: false },
  { source: '/run/postgresql', writable: true },
];
const planOf = (commit: string, own = mounts) =>
  ({ source: { commit }, state: null, launch: { manager: { mounts: own } } }) as unknown as AnyPlan;

function asked(served: AnyPlan | null, accept: readonly string[] = []): readonly string[] {
  const binding = { target: 'shop', workload: { mount: mounts }, accept } as unknown as Binding;
  return questionsOf(whyUnsaved(binding, { plan: planOf('new'), served })).map(({ consent }) => consent);
}

test('a recipe’s writable mount needs consent once, but never keeps the served version from starting', () => {
  for (const served of [null, planOf('old'), planOf('new', [])])
    assert.deepEqual(asked(served), ['no-backup:/srv/uploads']);
  assert.deepEqual(asked(null, ['no-backup:/srv/uploads']), []);
  assert.deepEqual(asked(planOf('new')), []);
});
