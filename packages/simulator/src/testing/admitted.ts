import assert from 'node:assert/strict';
import { NO_FAULTS } from '../scenario.ts';
import { Simulation } from '../simulation.ts';
import { refOf, type TargetShape } from '../world/sources.ts';

export const ROUTED: TargetShape = { stores: 1, routed: true };

/** A fleet of one target that has admitted a build, and the ways to look at it. */
export async function admitted(behaviour: Parameters<typeof refOf>[0] = 'good', shape = ROUTED) {
  const simulation = new Simulation({ ...NO_FAULTS, seed: 5, shapes: { app: shape }, deploys: [] });
  simulation.begin();
  const up = (operationId: string, ref: string) =>
    simulation.ask((engine) =>
      engine.submit({ kind: 'up', target: 'app', ref, operationId, actor: 'ada', tenant: 'local' }),
    );
  const taken = await up('op-1', refOf(behaviour, 1));
  assert.ok(taken.ok);
  assert.equal((await simulation.resultOf(taken.value.transaction)).outcome, 'admitted');
  await simulation.pass(300);
  const view = async () => {
    const seen = await simulation.ask((engine) => engine.target('app'));
    assert.ok(seen);
    return seen;
  };
  const started = () => simulation.world.ledger.of('started').map(({ atMs }) => atMs);
  return { simulation, up, view, started };
}
