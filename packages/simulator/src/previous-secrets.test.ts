import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PreviousSecretsPort } from '@idunn/authority';
import { ownFaults } from './checkers/check.ts';
import { oneWriter } from './checkers/one-writer.ts';
import { Scaling } from './scaling.ts';
import { GATED, type Scenario } from './scenario.ts';
import type { Broken } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { EVERY_POINT } from './testing/stride.ts';

/** A service gets a wrong password, and a deployment fails with it. Then its process dies, and its machine reboots. */
async function withWrongPassword(scenario: Partial<Scenario>, keepsPrevious = true) {
  /** Who has the right password. Empty while that is the current one. It outlasts the engines, as a record does. */
  const users = new Set<string>();
  const hosts: Broken['hosts'] = (ports, world, life) => {
    const secrets: PreviousSecretsPort = {
      async planFor(plan, user) {
        const previous = [{ name: 'password', storedFor: 'app', storedAs: 'password@1' }];
        return users.has(user) ? { ...plan, launch: { ...plan.launch, secrets: previous } } : plan;
      },
      passOn: (_target, _user, successors) =>
        life.effect('pass-on', () => {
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
