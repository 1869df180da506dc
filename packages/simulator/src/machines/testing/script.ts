import { type NetworkCut, NO_FAULTS, type Scenario } from '../../scenario.ts';
import { type Broken, type Report, Simulation } from '../../simulation.ts';
import { pointsTried } from '../../sweep.ts';
import type { TargetShape } from '../../world/sources.ts';
import { EPOCH_MS, RAVEN, RavenNetwork } from './link.ts';
import { behindNetwork } from './two-machines.ts';

export const THERE: TargetShape = { stores: 1, routed: false, machine: RAVEN };
/** When the command of a script is given; what precedes it is over by then. */
export const COMMAND_MS = 2_000;

const deploy = (atMs: number, revision: number) => ({ target: 'app', atMs, behaviour: 'good', revision }) as const;

/** A target on raven that serves, and one command about it. */
export function scriptOf(
  command: 'first' | 'up' | 'restart' | 'rollback' | 'down' | 'remove' | 'death' | 'none',
  shape: TargetShape = THERE,
): Scenario {
  // An even seed: no program goes down with the daemon that has just started it.
  const serving = { ...NO_FAULTS, seed: 2, shapes: { app: shape }, deploys: [deploy(100, 1)] };
  const order = { atMs: COMMAND_MS, target: 'app' };
  switch (command) {
    case 'none':
      return serving;
    case 'first':
      return { ...serving, deploys: [deploy(COMMAND_MS, 1)] };
    case 'up':
      return { ...serving, deploys: [deploy(100, 1), deploy(COMMAND_MS, 2)] };
    case 'rollback':
      return { ...serving, deploys: [deploy(100, 1), deploy(900, 2)], orders: [{ ...order, kind: command }] };
    case 'death':
      return { ...serving, kills: [order] };
    default:
      return { ...serving, orders: [{ ...order, kind: command }] };
  }
}

/** A simulation whose targets with `machine: 'raven'` lie behind a network that the scenario's `cuts` cut. */
export function apart(scenario: Scenario, broken: Broken = {}): { sim: Simulation; network: RavenNetwork } {
  const ports: Broken['ports'] = (given) => {
    const fleet = behindNetwork(sim.world, network, scenario.shapes, given);
    return broken.ports?.(fleet as typeof fleet & typeof given) ?? fleet;
  };
  const sim: Simulation = new Simulation(scenario, { ...broken, ports });
  const network: RavenNetwork = new RavenNetwork(sim.world, scenario.cuts ?? []);
  network.disrupts = (what) => {
    if (what === 'death') return sim.crash('in a silence');
    if (what === 'reboot') return sim.reboot();
    network.session?.lose();
    sim.world.reboot(RAVEN);
  };
  return { sim, network };
}

export const runApart = (scenario: Scenario, broken?: Broken): Promise<Report> => apart(scenario, broken).sim.run();

/** Runs a script once for each point of its command, or every so many, with the same cut there. */
export async function cutEverywhere(
  scenario: Scenario,
  cut: Omit<NetworkCut, 'atMs' | 'point'>,
  { stride = 1, broken = {} }: { readonly stride?: number; readonly broken?: Broken } = {},
): Promise<readonly { readonly at: string; readonly report: Report }[]> {
  const { sim, network } = apart(scenario, broken);
  await sim.run();
  const points = network.points.filter(({ atMs }) => atMs >= EPOCH_MS + COMMAND_MS);
  const runs = [];
  for (const point of pointsTried(1, points.length, stride)) {
    const report = await runApart({ ...scenario, cuts: [{ ...cut, atMs: COMMAND_MS, point }] }, broken);
    runs.push({ at: `${point} (${points[point - 1]?.name})`, report });
  }
  return runs;
}
