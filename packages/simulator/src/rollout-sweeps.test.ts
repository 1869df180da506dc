import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CANDIDATE, READS, staged } from './rollout-scenarios.ts';
import { type Report, run } from './run.ts';
import { type Scenario, scenarioOf } from './scenario.ts';
import { BRIEF, lateOperator, withStages } from './staging-seeds.ts';
import { FAULTS } from './strikes.ts';
import { pointsTried } from './sweep.ts';
import { EVERY_POINT } from './testing/stride.ts';

const SEEDS = Number(process.env['STAGE_SEEDS'] ?? 12);
const brief = (more: Partial<Scenario> = {}, shape = {}): Scenario => staged(more, { rollout: BRIEF, ...shape });
const endOf = ({ results }: Report): string => results[1]?.refusal?.code ?? results[1]?.outcome ?? 'open';
const sharesOf = ({ world }: Report) => [
  ...new Set(world.traffic.changes.flatMap(({ order }) => order?.percent ?? [])),
];

/** The points of the second deployment: all, or one in `stride`. */
async function pointsOf(scenario: Scenario, stride: number): Promise<readonly number[]> {
  const { begun, points } = await run(scenario);
  return pointsTried((begun[1] ?? 0) + 1, points, EVERY_POINT ? 1 : stride);
}

const ROLLOUTS = [
  ['a good candidate', brief(), 'admitted', 5],
  ['a good candidate that only reads', brief({}, READS), 'admitted', 7],
  ['a bad candidate', brief({ answering: { [CANDIDATE]: { errorRate: 0.5 } } }), 'rollout-broken', 5],
] as const;

for (const [name, scenario, end, stride] of ROLLOUTS) {
  test(`I14: wherever the engine dies in the rollout of ${name}, it ends as it would have`, async (t) => {
    const points = await pointsOf(scenario, stride);
    t.diagnostic(`${points.length} points`);
    assert.ok(points.length > 10);
    for (const crashAt of points) {
      const report = await run({ ...scenario, crashAt });
      const shares = end === 'admitted' ? [30, 50] : [30];
      const came = [report.crashes, endOf(report), sharesOf(report), report.violations];
      assert.deepEqual(came, [1, end, shares, []], `at point ${crashAt}`);
    }
  });
}

for (const [name, shape] of [
  ['clients', {}],
  ['reads', READS],
] as const) {
  const scenario = brief({ orders: lateOperator('app', 1) }, shape);

  test(`I14: a share of ${name} survives each disruption at each point`, async () => {
    const ends = new Set<string>();
    const whats = ['reboot', 'incumbent', 'candidate', 'observer'] as const;
    for (const [index, at] of (await pointsOf(scenario, 5)).entries()) {
      for (const what of whats.filter((_, place) => EVERY_POINT || place === index % whats.length)) {
        const report = await run({ ...scenario, disruption: { at, what } });
        assert.deepEqual(report.violations, [], `${what} at point ${at}`);
        ends.add(endOf(report));
      }
    }
    assert.ok(ends.has('admitted') && ends.has('candidate-exited'), [...ends].join());
  });

  test(`I14: a share of ${name} meets each fault at each moment of its stages`, async () => {
    for (const [index, fault] of FAULTS.entries()) {
      const moments = pointsTried(220, 860, 20).filter(
        (_, place, all) => EVERY_POINT || place === (index * 7) % all.length,
      );
      for (const atMs of moments) {
        const report = await run({ ...scenario, timedFaults: [{ atMs, target: 'app', fault }] });
        assert.deepEqual(report.violations, [], `${fault} at ${atMs} ms`);
      }
    }
  });
}

test('I14: seeds with stages, steering operators and bad builds break no promise', async (t) => {
  const ends = new Map<string, number>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { violations, world } = await run(withStages(scenarioOf(seed), 1));
    assert.deepEqual(violations, [], `seed ${seed}`);
    for (const { why, order } of world.traffic.changes) if (order === null) ends.set(why, (ends.get(why) ?? 0) + 1);
  }
  t.diagnostic(JSON.stringify(Object.fromEntries(ends)));
  assert.ok(ends.has('promoted') && ends.has('ordered'));
});
