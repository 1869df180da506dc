import assert from 'node:assert/strict';
import { test } from 'node:test';
import { migrating } from './mutants/migrations.ts';
import { type Report, run } from './run.ts';
import { GATED, type Scenario } from './scenario.ts';
import { disruptions } from './sweep.ts';
import type { Behaviour } from './world/behaviour.ts';
import type { TargetShape } from './world/sources.ts';

/** Two releases with a release command that changes the data in the given revisions. */
function releases(changesIn: readonly number[], behaviour: Behaviour = 'good', shape: TargetShape = GATED): Scenario {
  const scenario = migrating({ everyRelease: true, changesIn }, behaviour, shape);
  return { ...scenario, deploys: scenario.deploys.map((one) => ({ ...one, newSchema: false })) };
}

function end({ violations, results, world }: Report): string {
  assert.deepEqual(violations, []);
  const steps = world.ledger.of('migration').flatMap(({ step }) => (step === 'ended' ? [] : step));
  const isServed = world.processes.get(world.named('app')?.activation ?? '')?.alive === true;
  return [results.at(-1)?.outcome, isServed ? 'served' : 'down', ...steps].join(' ');
}

const ONCE = 'served backed-up began';

for (const [name, scenario, expected] of [
  ['a command that changes nothing runs only in the first deployment', releases([]), `admitted ${ONCE}`],
  ['a command that changes the copy runs after a backup', releases([2]), `admitted ${ONCE} backed-up began`],
  ['a failed start after a skipped command restores nothing', releases([], 'exits-after-grant'), `rolled-back ${ONCE}`],
  [
    'the command of an app that embeds Idunn always runs',
    releases([], 'good', { stores: 1, routed: true }),
    `admitted ${ONCE} backed-up began`,
  ],
] as const) {
  test(name, async () => assert.equal(end(await run(scenario)), expected));
}

test('I6: a death at any point changes nothing about a deployment that skips its command', async () => {
  const struck = await disruptions(releases([]), 'death');
  assert.ok(struck.length > 30, `${struck.length} points`);
  assert.deepEqual(
    struck.filter((one) => one.outcome !== 'admitted' || one.violations.length > 0),
    [],
  );
});
