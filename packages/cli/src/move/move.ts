import { openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { move as moveInRegion, type RegionMoveOptions } from '../region/moves.ts';
import { type FleetMoveOptions, moveInFleet } from './in-fleet.ts';

/** `idunn move SERVICE [MACHINE]`. A region moves services between its members, and the daemon between its agents. */
export async function move(
  environment: Environment,
  service: string,
  machine: string | null,
  options: RegionMoveOptions & FleetMoveOptions,
): Promise<number> {
  if (machine === null) return moveInRegion(environment, service, machine, options);
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const status = await opened.value.client.status();
  if (!status.ok) return refuse(environment, opened.value.json, status.refusal);
  const { region, machines = [], targets } = status.value;
  const own = targets.find(({ target }) => target === service);
  const hasAgent = machines.some(({ name }) => name === machine) || (own?.machine ?? own?.move) !== undefined;
  return hasAgent || region === undefined
    ? moveInFleet(opened.value, { service, machine }, options)
    : moveInRegion(environment, service, machine, options);
}
