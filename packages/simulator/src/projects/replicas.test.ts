import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '@idunn/authority';
import { keptServing } from '../checkers/replicas.ts';
import { stages } from '../checkers/stages.ts';
import { BACKUPS } from '../ports/restore.ts';
import type { ScalingCommand } from '../scaling.ts';
import { NO_FAULTS, type Scenario } from '../scenario.ts';
import type { Broken } from '../simulation.ts';
import { BRIEF } from '../staging-seeds.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { SimulatedProject } from '../world/project-plan.ts';
import { type ProjectRun, projectRun } from './testing/project-run.ts';

type ScriptAction = ScalingCommand | ((at: ProjectRun) => void);

const [OLD, NEW, BAD] = ['good/1', 'good/2', 'says-failed/2'];
const up = (ref: string): ScriptAction => ({ kind: 'up', ref });
const runs = (ref: string, count: number): string => `${`${ref} `.repeat(count)}database worker`;
const replicas = (old: number, next: number) => ({ [OLD]: old, [NEW]: next, [BAD]: next });
const shareable = (old: number, next: number): SimulatedProject => ({
  isShareable: true,
  replicas: replicas(old, next),
});

interface Script {
  readonly project: SimulatedProject;
  /** They follow the first deployment. The crashes strike during the last of them. */
  readonly actions: readonly ScriptAction[];
  readonly running: string;
  /** The route never has fewer members, and never holds a request. */
  readonly atLeast?: number;
  readonly restores?: number;
  /** The project has stages, and the new version fails this part of its requests. */
  readonly errorRate?: number;
}

const SCRIPTS: Readonly<Record<string, Script>> = {
  'a deployment': { project: shareable(3, 3), actions: [up(NEW)], running: runs(NEW, 3), atLeast: 3 },
  'a deployment that fails': { project: shareable(3, 3), actions: [up(BAD)], running: runs(OLD, 3), atLeast: 3 },
  'a higher number': { project: shareable(1, 3), actions: [up(NEW)], running: runs(NEW, 3), atLeast: 1 },
  'a lower number': { project: shareable(3, 1), actions: [up(NEW)], running: runs(NEW, 1), atLeast: 1 },
  'a rollback to another number': {
    project: shareable(3, 2),
    actions: [up(NEW), { kind: 'rollback', to: null }],
    running: runs(OLD, 3),
    atLeast: 2,
  },
  'a deployment with a pause': { project: { replicas: replicas(3, 2) }, actions: [up(NEW)], running: runs(NEW, 2) },
  'a migration that is undone': {
    project: { trial: 'breaks-old', replicas: replicas(3, 3) },
    actions: [up(BAD)],
    running: runs(OLD, 3),
    restores: 1,
  },
  'a restart': { project: shareable(3, 3), actions: [{ kind: 'restart' }], running: runs(OLD, 3) },
  'a restore': {
    project: shareable(3, 3),
    actions: [{ kind: 'restore', file: BACKUPS.good }],
    running: runs(OLD, 3),
    restores: 1,
  },
  'a down': { project: shareable(3, 3), actions: [{ kind: 'down' }], running: '' },
  'a start after a down': { project: shareable(3, 3), actions: [{ kind: 'down' }, up(OLD)], running: runs(OLD, 3) },
  'a reboot': { project: shareable(3, 3), actions: [({ sim }) => sim.reboot()], running: runs(OLD, 3) },
  'the death of the first': {
    project: shareable(3, 3),
    actions: [({ sim }) => sim.kill('app')],
    running: runs(OLD, 3),
    atLeast: 3,
  },
  'a good canary': { project: shareable(2, 2), actions: [up(NEW)], running: runs(NEW, 2), atLeast: 2, errorRate: 0 },
  'a bad canary': { project: shareable(2, 2), actions: [up(NEW)], running: runs(OLD, 2), atLeast: 2, errorRate: 0.5 },
  'a canary that would need a pause': {
    project: { replicas: replicas(2, 2) },
    actions: [up(NEW)],
    running: runs(OLD, 2),
    atLeast: 2,
    errorRate: 0,
  },
};

async function play({ project, actions, atLeast, errorRate }: Script, faults: Partial<Scenario>, broken?: Broken) {
  const at = projectRun(project, faults, broken, errorRate === undefined ? {} : { rollout: BRIEF });
  const { world, sim } = at;
  world.traffic.answering.set(NEW, { errorRate: errorRate ?? 0 });
  let [from, entry, heldMs] = [0, 0, world.route('app')?.heldSinceMs];
  for (const action of [up(OLD), ...actions]) {
    [from, entry, heldMs] = [sim.points, world.ledger.entries.length, world.route('app')?.heldSinceMs];
    await (typeof action === 'function' ? action(at) : at.run(action));
    await sim.pass(500);
  }
  const to = sim.points;
  await sim.pass(20_000);
  const scenario = { ...NO_FAULTS, seed: 2, deploys: [], shapes: sim.shapes, ...faults };
  const violations = [
    ...at.violations(),
    ...stages({ world, shapes: sim.shapes, scenario }).map(({ detail }) => detail),
    ...(atLeast === undefined
      ? []
      : keptServing(world, { from: entry, atLeast, refs: null }).map(({ detail }) => detail)),
    ...(atLeast !== undefined && world.route('app')?.heldSinceMs !== heldMs ? ['requests were held'] : []),
  ];
  return { ...at, from, to, violations };
}

for (const [name, script] of Object.entries(SCRIPTS)) {
  test(`C1 holds for a project’s replicas in ${name}, wherever the engine dies`, async () => {
    const { running, restores = 0 } = script;
    const faultless = await play(script, {});
    assert.deepEqual(
      [faultless.violations, faultless.running(), faultless.containers.restores],
      [[], running, restores],
    );
    for (const crashAt of pointsTried(faultless.from + 1, faultless.to, EVERY_POINT ? 1 : 29)) {
      const crashed = await play(script, { crashAt });
      assert.deepEqual([crashed.violations, crashed.running(), crashAt], [[], running, crashAt]);
    }
  });
}

test('a canary gets its stages, and one that would need a pause gets no request', async () => {
  const sharesIn = async (name: string): Promise<readonly number[]> => {
    const { world } = await play(SCRIPTS[name] ?? assert.fail(), {});
    return [...new Set(world.traffic.changes.flatMap(({ order }) => order?.percent ?? []))];
  };
  assert.deepEqual(await sharesIn('a good canary'), [30, 50]);
  assert.deepEqual(await sharesIn('a bad canary'), [30]);
  assert.deepEqual(await sharesIn('a canary that would need a pause'), []);
});

test('the engine refuses another number than the plan has', async () => {
  const at = await play({ project: shareable(2, 2), actions: [], running: '' }, {});
  assert.equal((await at.run({ kind: 'scale', replicas: 3 })).refusal?.code, 'replicas-unsupported');
  assert.equal(at.running(), runs(OLD, 2));
});

test('the checkers catch a restart that leaves the further replicas without their database', async () => {
  const forgetsReplicas: typeof decide = (tx, e) =>
    decide(tx, tx.state.phase === 'activation-issued' ? { ...e, replicas: [] } : e);
  const { violations } = await play(SCRIPTS['a restart'] ?? assert.fail(), {}, { decide: forgetsReplicas });
  assert.ok(violations.includes('the database was stopped under a further replica'));
});
