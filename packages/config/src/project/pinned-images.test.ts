import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BuildChoices } from '../model/build-choices.ts';
import type { Plan } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { codeVersionOfPlan, withPinnedImages, withPinsOf } from './pinned-images.ts';

function planned(served: Plan | null, choices: BuildChoices = {}, { image = 'wiki:1', commit = 'abc' } = {}): Plan {
  const manager = { driver: 'compose', services: [{ name: 'web', image }] };
  return withPinnedImages({ source: { commit }, launch: { manager } } as unknown as Plan, choices, served);
}

const first = planned(null);
const updated = planned(first, { images: { 'wiki:1': 'wiki@new' } });

test('an update, --no-cache and another tag each give a new code version, which the next plan keeps', () => {
  const cleared = planned(updated, { clearCache: 'tx-1' });
  const plans = [first, updated, cleared, planned(first, {}, { image: 'wiki:2' })];
  assert.equal(new Set(plans.map(codeVersionOfPlan)).size, plans.length);
  for (const plan of [first, updated, cleared]) assert.deepEqual(planned(plan), plan);
});

test('a restore brings back its images and its code version, even under another tag', () => {
  const restored = { version: codeVersionOfPlan(first), images: { web: 'wiki@old' } };
  const back = planned(updated, { restored }, { image: 'wiki:2' });
  assert.deepEqual(projectOf(back.launch)?.pinnedImages, { 'wiki:2': 'wiki@old' });
  assert.equal(codeVersionOfPlan(planned(back, {}, { image: 'wiki:2' })), restored.version);
  assert.equal(projectOf(planned(back).launch)?.pinnedImages, undefined);
  assert.deepEqual(planned(updated, { restored }, { commit: 'def' }), planned(updated, {}, { commit: 'def' }));
});

test('a preview has production’s pins for as long as production has them', () => {
  const preview = (production: Plan, served: Plan | null): Plan =>
    withPinnedImages(withPinsOf({ ...first, previewOf: 'wiki' }, production), {}, served);
  const pinned = preview(updated, preview(first, null));
  assert.deepEqual(projectOf(pinned.launch)?.pinnedImages, { 'wiki:1': 'wiki@new' });
  assert.equal(codeVersionOfPlan(pinned), codeVersionOfPlan(updated));
  assert.equal(projectOf(preview(first, pinned).launch)?.pinnedImages, undefined);
});
