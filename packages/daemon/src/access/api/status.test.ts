import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admittedView, FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import type { ApiParts } from './deps.ts';
import { readStatus, statusOfOne } from './status.ts';

function fleetOf(runsAs: Awaited<ReturnType<ApiParts['runsAs']>>) {
  const engine = new FakeEngine();
  const views = [admittedView];
  const readings = { ofAll: 0 };
  engine.targets = async () => {
    readings.ofAll += 1;
    return views;
  };
  engine.target = async (name) => views.find(({ target }) => target === name) ?? null;
  const parts = { ...fakeParts(engine), runsAs: async () => runsAs };
  return { engine, views, readings, parts, statusOf: statusOfOne(parts) };
}

test('the status of one target is the whole status without the others, which are not read', async () => {
  const { views, readings, parts, statusOf } = fleetOf({});
  views.push({ ...admittedView, target: 'shop' });
  const one = await statusOf('ghostlight');
  assert.equal(readings.ofAll, 0);
  const whole = await readStatus(parts);
  assert.deepEqual(one, { ...whole, targets: whole.targets.slice(0, 1) });
  assert.deepEqual((await statusOf('nobody')).targets, []);
});

test('its separation is the whole fleet’s, read again only after an admission', async () => {
  const { engine, views, readings, statusOf } = fleetOf({ ghostlight: { uid: 7, separation: 'user-per-workload' } });
  for (const _ of [1, 2]) assert.equal((await statusOf('ghostlight')).separation, 'user-per-workload');
  assert.equal(readings.ofAll, 1);
  views.push({ ...admittedView, target: 'shop' });
  const about = { at: '2026-11-30T00:00:00.000Z', target: 'shop', transaction: 'tx-2' };
  engine.emit({ ...about, event: 'progress', step: 'build', text: 'compiling' });
  await statusOf('ghostlight');
  assert.equal(readings.ofAll, 1);
  engine.emit({ ...about, event: 'phase', phase: 'draining', tookMs: null, note: null });
  assert.equal((await statusOf('ghostlight')).separation, 'same-user');
  views.pop();
  engine.emit({ ...about, event: 'phase', phase: 'draining', tookMs: null, note: null });
  assert.equal((await statusOf('ghostlight')).separation, 'user-per-workload');
  assert.equal(readings.ofAll, 1, 'only the target that changed is read again');
});
