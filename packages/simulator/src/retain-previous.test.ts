// A service arrives on a machine that never ran it, and is rolled back to the release that its last home ran before.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineApi } from '@idunn/authority';
import { type Digest, ok, StoreFault } from '@idunn/kernel';
import { moving } from './move-scenarios.ts';
import { GATED, type Scenario } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { planFor, refOf, sealedFor, type TargetShape } from './world/sources.ts';

const ASKED_MS = 1_000;
const REPEAT_MS = 100;
const ROLLBACK = { kind: 'rollback', to: null, target: 'app', actor: 'ada', tenant: 'local' } as const;

/** Returns the crash points that were passed before the fetch and after the rollback was accepted. */
async function rollsBack(shape: TargetShape, faults: Partial<Scenario> = {}): Promise<{ from: number; to: number }> {
  const simulation = new Simulation({ ...moving(shape, [{ atMs: 10, what: 'arrives' }]), deploys: [], ...faults });
  const { world, time } = simulation;
  const ref = refOf('good', 8);
  const plan = planFor('app', ref, { ...shape, region: true }, 'events-v1');
  const release = sealedFor(plan);
  world.plans.set(plan.source.commit, plan);
  world.refs.set(plan.source.commit, ref);
  world.ledger.note({ kind: 'rehearsed', release: release.release, passed: true });
  const points = { from: 0, to: 0 };

  async function fetchAndSubmit(engine: EngineApi): Promise<void> {
    points.from ||= simulation.points;
    const view = await engine.target('app');
    if (!view?.admitted || view.transaction !== null || view.away !== undefined) return;
    const subject = await engine.moves.prepare('app', () => {
      world.releases.set(release.release, release);
      return Promise.resolve(ok({ plan, release }));
    });
    if (!subject.ok) return;
    await engine.moves.retainPrevious('app', view.admitted.release as Digest, subject.value);
    if ((await engine.submit({ ...ROLLBACK, operationId: 'back' })).ok) points.to = simulation.points;
  }
  /** The operator repeats the command until a daemon has accepted it. */
  function ask(): void {
    if (points.to > 0) return;
    time.after(REPEAT_MS, ask);
    if (simulation.engine === null) return;
    void fetchAndSubmit(simulation.engine).catch((fault: unknown) => {
      if (!(fault instanceof StoreFault)) simulation.faults.push(fault);
    });
  }
  time.after(ASKED_MS, ask);

  const { violations, crashes } = await simulation.run();
  const view = await simulation.ask((engine) => engine.target('app'));
  assert.deepEqual(
    [faults, view?.admitted?.release, view?.incidents, violations, crashes],
    [faults, release.release, [], [], (faults.crashAt ?? faults.disruption) ? 1 : 0],
  );
  return points;
}

for (const [name, shape] of Object.entries({ gated: GATED, managed: { stores: 1, routed: true } as const })) {
  test(`I6: a ${name} service goes back to the release before its move, through a fault at every write`, async () => {
    const { from, to } = await rollsBack(shape);
    assert.ok(to - from >= 6, 'the release, its admission and the command are each written');
    for (const at of pointsTried(from + 1, to, 1)) {
      await rollsBack(shape, { crashAt: at });
      await rollsBack(shape, { meets: { at, fault: 'write-unknown' } });
    }
  });
}
