import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sharedFiles } from '../checkers/shared-files.ts';
import { run } from '../run.ts';
import { diesOnce, type Scenario, SHARING, twoDeploys } from '../scenario.ts';
import type { Report } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { Behaviour } from '../world/behaviour.ts';
import type { SimulatedSharing } from '../world/shared-plan.ts';
import type { TargetShape } from '../world/sources.ts';
import { routed } from './testing/roles.ts';

const target = 'app';
const sharing = (shared: SimulatedSharing, more: Partial<TargetShape> = {}) => ({ ...SHARING, shared, ...more });
const COMMAND = { releaseCommand: true, changes: 'compatible' } as const;
const BREAKING = { releaseCommand: true, changes: 'breaking' } as const;
const WORKER = { worker: 'restart-process' } as const;
const withUploads = (postgres: NonNullable<TargetShape['postgres']>) =>
  sharing({ hasUploads: true }, { stores: 2, postgres });

/** `plain`: the revision whose plan lacks the setting. */
const replacing = (first: Behaviour, second: Behaviour, shape: TargetShape, plain = 0): Scenario => ({
  ...twoDeploys(second, shape),
  deploys: [
    { target, atMs: 10, behaviour: first, revision: 1, otherKind: plain === 1 },
    { target, atMs: 900, behaviour: second, revision: 2, otherKind: plain === 2 },
  ],
});
const upgrading = (shape: TargetShape, plain = 0): Scenario => replacing('good', 'good', shape, plain);
const ordering = (kind: Scenario['orders'][number]['kind'], shape: TargetShape): Scenario => ({
  ...diesOnce('good', shape),
  kills: [],
  orders: [{ kind, target, atMs: 1_500 }],
});
const failing = (shared: SimulatedSharing): Scenario =>
  upgrading(sharing(shared, { migration: { fails: 'run', everyRelease: true } }));

/** The scenario, the outcome of its last deployment, and whether two processes run side by side. */
const SCRIPTS: Readonly<Record<string, readonly [Scenario, string, boolean]>> = {
  'a deployment with a worker': [upgrading(sharing({}, WORKER)), 'admitted', true],
  'a compatible release command': [upgrading(sharing(COMMAND)), 'admitted', true],
  'a breaking release command': [upgrading(sharing(BREAKING, WORKER)), 'admitted', false],
  'a compatible migration at the start': [upgrading(sharing({ changes: 'compatible' })), 'admitted', true],
  'a breaking migration at the start': [upgrading(sharing({ changes: 'breaking' })), 'admitted', false],
  'a failed compatible migration': [failing(COMMAND), 'aborted', false],
  'a failed breaking migration': [failing(BREAKING), 'rolled-back', false],
  'a database outside WAL mode': [upgrading(sharing({ ...COMMAND, hasJournal: true })), 'admitted', false],
  'an old build that forks': [replacing('forks-a-writer', 'good', SHARING), 'admitted', true],
  'a candidate that fails beside the incumbent': [replacing('good', 'claims-early', sharing(COMMAND)), 'aborted', true],
  'a return to the running incumbent': [
    replacing('good', 'worker-exits-at-start', sharing(COMMAND, WORKER)),
    'rolled-back',
    true,
  ],
  'a return after a breaking migration': [replacing('good', 'says-failed', sharing(BREAKING)), 'rolled-back', false],
  'the setting switched on': [upgrading(SHARING, 1), 'admitted', false],
  'the setting switched off': [upgrading(SHARING, 2), 'admitted', false],
  'a return to a plan without the setting': [replacing('good', 'says-failed', SHARING, 1), 'rolled-back', false],
  'a return to a plan with the setting': [replacing('good', 'says-failed', SHARING, 2), 'rolled-back', false],
  'a death that leaves a child': [diesOnce('forks-a-writer', SHARING), 'admitted', false],
  'a death that leaves a child among uploads': [diesOnce('forks-a-writer', withUploads({})), 'admitted', false],
  'a restart': [ordering('restart', sharing({}, WORKER)), 'admitted', true],
  'a restart outside WAL mode': [ordering('restart', sharing({ hasJournal: true })), 'admitted', false],
  'PostgreSQL with uploads': [upgrading(withUploads(COMMAND)), 'admitted', true],
  'a breaking change of PostgreSQL with uploads': [upgrading(withUploads(BREAKING)), 'admitted', false],
};

/** A launcher that waits at its gate uses no file. */
const haveOverlapped = ({ world }: Report): boolean =>
  world.ledger
    .of('started')
    .some(({ activation, beside }) => world.processes.get(activation)?.sharesFiles && beside[0]);

function assertSound({ violations, world }: Report, where: string): void {
  assert.deepEqual(violations, [], where);
  const living = [...world.processes.values()].filter((one) => one.isTreeAlive).map(({ id }) => id);
  assert.deepEqual([living, living.length], [routed(world), 1], where);
}

for (const [name, [scenario, outcome, overlaps]] of Object.entries(SCRIPTS)) {
  test(`I1: after ${name} only what serves is left, wherever the engine dies`, async () => {
    const faultless = await run(scenario);
    assertSound(faultless, 'without a crash');
    assert.deepEqual(
      [faultless.results[scenario.deploys.length - 1]?.outcome, haveOverlapped(faultless)],
      [outcome, overlaps],
    );
    for (const crashAt of pointsTried(faultless.begun[1] ?? 1, faultless.points, EVERY_POINT ? 1 : 41)) {
      const crashed = await run({ ...scenario, crashAt });
      assertSound(crashed, `at point ${crashAt}`);
      assert.ok(overlaps || !haveOverlapped(crashed), `at point ${crashAt}`);
    }
  });
}

test('the checker sees an overlap that a breaking change or the journal mode forbids', async () => {
  const { world } = await run(upgrading(sharing(COMMAND)));
  const found = (shared: SimulatedSharing) => sharedFiles({ world, shapes: { app: sharing(shared) } })[0]?.detail ?? '';
  assert.match(found(BREAKING), /wrote after the migration/);
  assert.match(found({ hasJournal: true }), /may not share its files/);
});
