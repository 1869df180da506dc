import assert from 'node:assert/strict';
import type { RolloutVerb, Scenario } from '../scenario.ts';
import { type Broken, Simulation } from '../simulation.ts';
import { VirtualTime } from '../virtual-time.ts';
import { candidateOf } from '../world/find-process.ts';

export const target = 'app';
export const orders = (...all: readonly (readonly [RolloutVerb | Scenario['orders'][number]['kind'], number])[]) => ({
  orders: all.map(([kind, atMs]) => ({ kind, atMs, target })),
});
export const span = (fromMs: number, untilMs: number) => ({ target, fromMs, untilMs, unreadable: false });
/** The world's clock does not begin at 0, as the times of a scenario do. */
export const BEGIN_MS = new VirtualTime().nowMs;
export type Intervention = (simulation: Simulation) => unknown;

/** Runs a scenario that must break no invariant, with actions at their times. */
export async function script(
  scenario: Scenario,
  actions: Readonly<Record<number, Intervention>> = {},
  broken: Broken = {},
) {
  const simulation = new Simulation(scenario, broken);
  for (const [atMs, action] of Object.entries(actions))
    simulation.time.after(Number(atMs), () => void action(simulation));
  const report = await simulation.run();
  assert.deepEqual(report.violations, []);
  const { world, results, steered } = report;
  assert.equal(world.traffic.tally(target), null, 'the share has ended');
  const view = await simulation.ask((engine) => engine.rollouts.view(target));
  const changes = world.traffic.changes.map(({ order, atMs }) => ({
    percent: order?.percent ?? 0,
    atMs: atMs - BEGIN_MS,
  }));
  const shares = changes.filter(({ percent }, index) => percent !== changes[index - 1]?.percent);
  return {
    simulation,
    world,
    view,
    results,
    refused: [...steered.values()],
    end: results[1]?.refusal?.code ?? results[1]?.outcome,
    trail: view?.decisions.map(({ stage, verdict }) => `${stage} ${verdict}`).join(', '),
    shares: shares.map(({ percent }) => percent),
    /** When the router first gave this share. */
    since: (percent: number) => shares.find((one) => one.percent === percent)?.atMs ?? Number.NaN,
    incidents: world.ledger.of('told-incident').map(({ code, open }) => `${open ? '+' : '-'}${code}`),
    waits: simulation.told.flatMap((event) => (event.event === 'wait' && event.wait !== null ? [event.wait] : [])),
  };
}

export const killCandidate: Intervention = ({ world }) =>
  world.end(candidateOf(world, target) ?? assert.fail('no candidate'), false);
export const killIncumbent: Intervention = ({ world }) =>
  world.end(world.processes.get(world.route(target)?.members[0]?.activation ?? '') ?? assert.fail('none'), false);
