import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scaling } from '../scaling.ts';
import { OVERLAPPING, type Scenario } from '../scenario.ts';
import { BRIEF } from '../staging-seeds.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { TargetShape } from '../world/sources.ts';
import { haveOverlapped, routed, writing } from './testing/roles.ts';

const [OLD, NEW] = ['good/1', 'good/2'];
const all = (ref: string): string[] => [ref, ref, ref];
const migrating = (changes: 'compatible' | 'breaking'): Partial<TargetShape> => ({
  postgres: { overlap: true, releaseCommand: true, changes },
});
type Asked = Parameters<Scaling['give']>[0];

/** Gives a command to three replicas of the old build, and waits until the target is at rest. */
async function script(shape: Partial<TargetShape>, asked: Asked, scenario: Partial<Scenario> = {}) {
  const fleet = new Scaling(scenario, {}, { ...OVERLAPPING, replicas: 3, worker: 'restart-process', ...shape });
  const { simulation } = fleet;
  const { world } = simulation;
  await fleet.run({ kind: 'up', ref: OLD }, 0, all(OLD));
  const [from, entries] = [simulation.points, world.ledger.of('routed').length];
  const { outcome, refusal } = await fleet.resultOf(await fleet.give(asked));
  await simulation.pass(3_000);
  const where = JSON.stringify(scenario);
  assert.deepEqual([fleet.violations, simulation.faults], [[], []], where);
  assert.deepEqual(writing(world), routed(world), where);
  const view = await simulation.ask((engine) => engine.target('app'));
  assert.deepEqual([view?.transaction, view?.incidents], [null, []], where);
  const fewest = Math.min(
    3,
    ...world.ledger
      .of('routed')
      .slice(entries)
      .map(({ activations }) => activations.length),
  );
  const refs = routed(world).map((id) => world.processes.get(id)?.ref);
  return { world, refusal, from, to: simulation.points, end: [outcome, refs, fewest, haveOverlapped(world)] };
}

const up = (ref: string): Asked => ({ kind: 'up', ref });

/** The end is the outcome, what serves, the fewest members that the route had, and whether two builds overlapped. */
for (const [name, shape, asked, end] of [
  ['roll through a compatible migration', migrating('compatible'), up(NEW), ['admitted', all(NEW), 3, true]],
  ['are locked out before a breaking migration', migrating('breaking'), up(NEW), ['admitted', all(NEW), 1, false]],
  [
    'return after a failed breaking migration',
    migrating('breaking'),
    up('says-failed/2'),
    ['rolled-back', all(OLD), 1, false],
  ],
  ['pass through stages', { ...migrating('compatible'), rollout: BRIEF }, up(NEW), ['admitted', all(NEW), 3, true]],
  ['restart one by one', {}, { kind: 'restart' }, ['admitted', all(OLD), 3, false]],
  ['return after a restore', {}, { kind: 'restore', file: '/backups/good' }, ['done', all(OLD), 0, false]],
  ['go down', {}, { kind: 'down' }, ['done', [], 0, false]],
] as const) {
  test(`three replicas ${name}, wherever the engine dies`, async () => {
    const faultless = await script(shape, asked);
    assert.deepEqual(faultless.end, end);
    for (const crashAt of pointsTried(faultless.from + 1, faultless.to, EVERY_POINT ? 1 : 83)) {
      const crashed = await script(shape, asked, { crashAt });
      assert.deepEqual(crashed.end, end, `at point ${crashAt}`);
    }
  });
}

test('stages refuse a breaking migration before anything is stopped or migrated', async () => {
  const { end, refusal, world } = await script({ ...migrating('breaking'), rollout: BRIEF }, up(NEW));
  assert.deepEqual([end, refusal?.code], [['aborted', all(OLD), 3, false], 'rollout-cannot-overlap']);
  assert.match(refusal?.reason ?? '', /the old build would break/);
  assert.equal(world.databaseOf('app').revision, 1);
});
