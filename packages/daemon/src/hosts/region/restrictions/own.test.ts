import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import type { RegionDeps } from '../membership.ts';
import { ownRestrictions } from './own.ts';

async function blockedSteps(replacing: object | undefined): Promise<readonly string[]> {
  const deps = {
    context: { fleet: { last: { fleet: { bindings: new Map() } } } },
    drivers: { routeSettings: { maintenanceOf: () => undefined } },
    engine: { releases: { records: async () => [{ build: 'bad', replacing }] } },
  } as unknown as RegionDeps;
  const own = ownRestrictions(
    deps,
    'web2',
    () => [],
    () => 3,
  );
  const behind = new Map([['build/bad', refusal('restrictions-unshared', 'It is being changed.')]]);
  const blocked: string[] = [];
  for (const step of ['take', 'keep', 'deploy'] as const) {
    if ((await own.whyNot(step, 'shop', { shared: {}, behind, unsent: null })) !== null) blocked.push(step);
  }
  return blocked;
}

test('I13: a member finishes replacing a build that another member has replaced first', async () => {
  assert.deepEqual(await blockedSteps({ operation: 'op' }), ['take']);
  assert.deepEqual(await blockedSteps({ operation: 'op', failure: {} }), ['take', 'keep', 'deploy']);
  assert.deepEqual(await blockedSteps(undefined), ['take', 'keep', 'deploy']);
});
