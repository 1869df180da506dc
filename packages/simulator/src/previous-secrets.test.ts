import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PreviousSecretsPort } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { ownFaults } from './checkers/check.ts';
import { oneWriter } from './checkers/one-writer.ts';
import { projectRun } from './projects/testing/project-run.ts';
import { Scaling } from './scaling.ts';
import { GATED, type Scenario } from './scenario.ts';
import type { Broken } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { EVERY_POINT } from './testing/stride.ts';

const PREVIOUS = [{ name: 'password', storedFor: 'app', storedAs: 'password@1' }];
const withPrevious = (plan: Plan): Plan => ({ ...plan, launch: { ...plan.launch, secrets: PREVIOUS } });

/** A service gets a wrong password, and a deployment fails with it. Then its process dies, and its machine reboots. */
async function withWrongPassword(scenario: Partial<Scenario>, keepsPrevious = true) {
  /** Who has the right password. Empty while that is the current one. It outlasts the engines, as a record does. */
  const users = new Set<string>();
  const hosts: Broken['hosts'] = (ports, world, instance) => {
    const secrets: PreviousSecretsPort = {
      planFor: async (plan, user) => (users.has(user) ? withPrevious(plan) : plan),
      passOn: (_target, _user, successors) =>
        instance.effect('pass-on', () => {
          for (const successor of successors) users.add(successor);
        }),
    };
    const start: typeof ports.workload.start = (request) => {
      const isRight = users.size === 0 || request.launch.secrets.some((secret) => 'storedAs' in secret);
      world.mute = isRight ? null : 'says-failed';
      return ports.workload.start(request);
    };
    return { ...ports, workload: { ...ports.workload, start }, ...(keepsPrevious && { secrets }) };
  };
  const operator = new Scaling({ seed: 2, ...scenario }, { hosts }, { ...GATED, secret: true });
  const { simulation } = operator;
  const { world } = simulation;
  const serving = () => world.processes.get(world.route('app')?.members[0]?.activation ?? '');
  const isServed: boolean[] = [];
  async function look(): Promise<void> {
    await simulation.pass(8_000);
    isServed.push(serving()?.alive === true && serving()?.state === 'active');
  }

  await operator.resultOf(await operator.give({ kind: 'up', ref: 'good/1' }));
  await simulation.pass(500);
  users.add(serving()?.activation.activation ?? assert.fail());
  const from = simulation.points;
  const { outcome } = await operator.resultOf(await operator.give({ kind: 'up', ref: 'good/2' }));
  await look();
  simulation.kill('app');
  await look();
  simulation.reboot();
  await look();
  const violations = [...oneWriter(world), ...ownFaults({ world, faults: simulation.faults })];
  return { seen: { outcome, isServed, violations }, from, to: simulation.points };
}

test('I6, I9: after a wrong secret the old version returns and restarts, wherever the engine dies', async () => {
  const expected = { outcome: 'rolled-back', isServed: [true, true, true], violations: [] };
  const { seen, from, to } = await withWrongPassword({});
  assert.deepEqual(seen, expected);
  for (const crashAt of pointsTried(from + 1, to, EVERY_POINT ? 1 : 7)) {
    assert.deepEqual([crashAt, (await withWrongPassword({ crashAt })).seen], [crashAt, expected]);
  }
});

test('the simulator sees the outage if no previous value is kept', async () => {
  const { seen } = await withWrongPassword({}, false);
  assert.deepEqual([seen.outcome, seen.isServed], ['operator-required', [false, false, false]]);
});

/** A project's new website fails beside the old one, whose activation then starts its worker again. */
async function withFailedOverlap(scenario: Partial<Scenario>) {
  const users: string[] = [];
  const secrets: PreviousSecretsPort = {
    planFor: async (plan, user) => (users.includes(user) ? withPrevious(plan) : plan),
    passOn: async () => {},
  };
  const broken: Broken = { ports: (ports) => ({ ...ports, secrets }) };
  const project = projectRun({ isShareable: true }, scenario, broken, { secret: true });
  const { sim, containers } = project;
  await project.run({ kind: 'up', ref: 'good/1' });
  await sim.pass(500);
  const [first = assert.fail()] = containers.launches.keys();
  users.push(first);
  const from = sim.points;
  const { outcome } = await project.run({ kind: 'up', ref: 'says-failed/2' });
  const given = containers.launches.get(first)?.launch.secrets;
  return { seen: { outcome, given, gaps: project.gaps(), violations: project.violations() }, from, to: sim.points };
}

test('I6: a project that gets its lease back gets the previous value, wherever the engine dies', async () => {
  const expected = { outcome: 'rolled-back', given: PREVIOUS, gaps: 0, violations: [] };
  const { seen, from, to } = await withFailedOverlap({});
  assert.deepEqual(seen, expected);
  for (const crashAt of pointsTried(from + 1, to, EVERY_POINT ? 1 : 7)) {
    assert.deepEqual([crashAt, (await withFailedOverlap({ crashAt })).seen], [crashAt, expected]);
  }
});

test('only a deployment that fails names the possible cause', async () => {
  const ports: Broken['ports'] = (others) => ({ ...others, possibleCause: async () => 'a new password' });
  const operator = new Scaling({ seed: 2 }, { ports }, GATED);
  const warnings = [];
  for (const command of [
    { kind: 'up', ref: 'good/1' },
    { kind: 'down' },
    { kind: 'up', ref: 'says-failed/2' },
  ] as const)
    warnings.push((await operator.resultOf(await operator.give(command))).warnings ?? []);
  assert.deepEqual(warnings, [[], [], ['A possible cause: a new password']]);
});
