import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exchangedAlone } from '../checkers/restore-swap.ts';
import { sharedFiles } from '../checkers/shared-files.ts';
import { Scaling, type ScalingCommand } from '../scaling.ts';
import { type Scenario, SHARING } from '../scenario.ts';
import { BRIEF } from '../staging-seeds.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { TargetShape } from '../world/sources.ts';
import { routed, writing } from './testing/roles.ts';

/** Each process of the old build has a child that outlives it, and goes on writing files. */
const [OLD, NEW] = ['forks-a-writer/1', 'good/2'];
const all = (ref: string): string[] => [ref, ref, ref];
const UPLOADS: TargetShape = { ...SHARING, stores: 2, shared: { hasUploads: true }, postgres: {}, replicas: 3 };
const COMPATIBLE = { postgres: { releaseCommand: true, changes: 'compatible' } } as const;
const BREAKING = { postgres: { releaseCommand: true, changes: 'breaking' } } as const;
const STAGED = { ...COMPATIBLE, rollout: BRIEF };

async function threeReplicas(shape: Partial<TargetShape>, scenario: Partial<Scenario> = {}) {
  const fleet = new Scaling(scenario, {}, { ...UPLOADS, ...shape });
  const { simulation } = fleet;
  const { world, shapes } = simulation;
  await fleet.run({ kind: 'up', ref: OLD }, 0, all(OLD));
  const first = [...world.processes.values()];
  const living = () => [...world.processes.values()].filter(({ isTreeAlive }) => isTreeAlive);
  return {
    fleet,
    world,
    from: simulation.points,
    kill: (replica: number): void => world.end(first[replica - 1] ?? assert.fail(), false),
    async run(command: ScalingCommand): Promise<string> {
      const { outcome, refusal } = await fleet.resultOf(await fleet.give(command));
      return outcome === 'aborted' ? `${refusal?.code}` : outcome;
    },
    /** Checks the invariants at rest. Returns what serves, and how many of the first processes are left. */
    async settle(): Promise<readonly [string[], number]> {
      await simulation.pass(5_000);
      const where = JSON.stringify(scenario);
      const broken = [...sharedFiles({ world, shapes }), ...exchangedAlone({ world, ended: true })];
      assert.deepEqual([broken, fleet.violations, simulation.faults], [[], [], []], where);
      const ids = living().map(({ id }) => id);
      assert.deepEqual([ids.toSorted(), writing(world)], [routed(world), routed(world)], where);
      return [living().map(({ ref }) => ref), first.filter(({ alive }) => alive).length];
    },
  };
}

type Action = (service: Awaited<ReturnType<typeof threeReplicas>>) => Promise<string | void>;

const giving =
  (command: ScalingCommand): Action =>
  (service) =>
    service.run(command);
const up = (ref: string): Action => giving({ kind: 'up', ref });

const rollBack: Action = async (service) => {
  await up(NEW)(service);
  return service.run({ kind: 'rollback', to: null });
};

const badCanary: Action = (service) => {
  service.world.traffic.answering.set(NEW, { errorRate: 0.5 });
  return up(NEW)(service);
};

const deathInStage: Action = async ({ fleet, world, kill }) => {
  const transaction = await fleet.give({ kind: 'up', ref: NEW });
  await fleet.until(async () => world.traffic.tally('app'));
  kill(1);
  return (await fleet.resultOf(transaction)).outcome;
};

const deathBesideLoneCanary: Action = async (service) => {
  await service.run({ kind: 'scale', replicas: 1 });
  return deathInStage(service);
};

const scalingInRestart: Action = async (service) => {
  await service.run({ kind: 'scale', replicas: 1 });
  service.kill(1);
  await service.fleet.simulation.pass(30);
  return service.run({ kind: 'scale', replicas: 3 });
};

type End = readonly [outcome: string | undefined, serving: string[], untouched: number];

const SCRIPTS: Readonly<Record<string, readonly [Partial<TargetShape>, Action, End]>> = {
  'a compatible migration': [COMPATIBLE, up(NEW), ['admitted', all(NEW), 0]],
  'a breaking migration': [BREAKING, up(NEW), ['admitted', all(NEW), 0]],
  'a failed breaking migration': [BREAKING, up('says-failed/2'), ['rolled-back', all(OLD), 0]],
  'a rollback': [{}, rollBack, ['admitted', all(OLD), 0]],
  'a restart': [{}, giving({ kind: 'restart' }), ['admitted', all(OLD), 0]],
  'a restore': [{}, giving({ kind: 'restore', file: '/backups/good' }), ['done', all(OLD), 0]],
  'scaling to one': [{}, giving({ kind: 'scale', replicas: 1 }), ['done', [OLD], 1]],
  'the death of the first': [{}, async ({ kill }) => kill(1), [undefined, all(OLD), 2]],
  'the death of the second': [{}, async ({ kill }) => kill(2), [undefined, all(OLD), 2]],
  'scaling during a restart': [{}, scalingInRestart, ['done', all(OLD), 0]],
  'a reboot': [{}, async ({ fleet }) => fleet.simulation.reboot(), [undefined, all(OLD), 0]],
  'a good canary': [STAGED, up(NEW), ['admitted', all(NEW), 0]],
  'a bad canary': [STAGED, badCanary, ['rollout-broken', all(OLD), 3]],
  'a breaking canary': [{ ...STAGED, ...BREAKING }, up(NEW), ['rollout-cannot-overlap', all(OLD), 3]],
  'the death of the last one beside a canary': [STAGED, deathBesideLoneCanary, ['admitted', [NEW], 0]],
  'a death beside a canary': [STAGED, deathInStage, ['admitted', all(NEW), 0]],
};

for (const [name, [shape, act, end]] of Object.entries(SCRIPTS)) {
  test(`I1: of three replicas with uploads, only what serves can write after ${name}`, async () => {
    const faultless = await threeReplicas(shape);
    assert.deepEqual([await act(faultless), ...(await faultless.settle())], end);
    for (const crashAt of pointsTried(faultless.from + 1, faultless.fleet.simulation.points, EVERY_POINT ? 1 : 61)) {
      const crashed = await threeReplicas(shape, { crashAt });
      assert.deepEqual([await act(crashed), ...(await crashed.settle())], end, `at point ${crashAt}`);
    }
  });
}

test('I15: no further replica starts on another state', async () => {
  const service = await threeReplicas({});
  const { world } = service;
  const attach = world.detach('app', { ...structuredClone(world.stateOf('app')), id: 'state-of-another' });
  service.kill(2);
  await service.fleet.simulation.pass(500);
  assert.equal(world.processes.size, 3);
  attach();
  assert.deepEqual(await service.settle(), [all(OLD), 2]);
});
