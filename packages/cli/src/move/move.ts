import { type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { move as moveInRegion, type RegionMoveOptions } from '../region/moves.ts';
import { type FleetMoveOptions, moveInFleet } from './in-fleet.ts';
import { stopForwarding } from './stop-forwarding.ts';

/** `idunn move SERVICE [MACHINE]`. A region moves services between its members, and the daemon between its agents. */
export async function move(
  environment: Environment,
  service: string,
  machine: string | null,
  options: RegionMoveOptions & FleetMoveOptions,
): Promise<number> {
  if (options.stopForwarding === true) return stopForwarding(environment, service, machine, options);
  if (machine === null) return moveInRegion(environment, service, machine, options);
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const status = await opened.value.client.status();
  if (!status.ok) return refuse(environment, opened.value.json, status.refusal);

  const { region, machines = [], targets } = status.value;
  const view = targets.find(({ target }) => target === service);
  const isOnAgent = (view?.machine ?? view?.move) !== undefined;
  const isOtherMember = machine !== region?.machine && region?.machines.some(({ name }) => name === machine) === true;
  const isAgent = machines.some(({ name, state }) => name === machine && state !== 'removed');
  // Refuse here. The request would go to the member that runs the service, which does not know this daemon's agents.
  if (isAgent && !isOnAgent && region?.services.some((one) => one.service === service)) {
    return refuse(environment, opened.value.json, {
      code: 'service-not-movable',
      reason: `${service} is in a region, and the agent ${machine} is no member of it.`,
      remedy: `Run idunn move ${service} ${region.machine}, delete [region] from its binding, deploy, and try again.`,
    });
  }
  if (region === undefined || isAgent || (isOnAgent && !isOtherMember)) {
    return moveInFleet(opened.value, { service, machine }, options);
  }
  const code = isOnAgent ? await bringToDaemon(opened.value, service, view?.move !== undefined, options) : EXIT.done;
  return code === EXIT.done ? moveInRegion(environment, service, machine, options) : code;
}

/** Moves a service from an agent to the daemon's machine, because only from there can it enter the region. */
async function bringToDaemon(
  context: Context,
  service: string,
  isMoving: boolean,
  options: FleetMoveOptions,
): Promise<number> {
  const { environment, client, json } = context;
  // This call changes nothing for a service on an agent. It shows before the move whether a region can take the data.
  const probe = isMoving ? null : await client.askRegion({ action: 'add-service', service });
  if (probe?.ok === false && probe.refusal.code !== 'service-elsewhere')
    return refuse(environment, json, probe.refusal);
  environment.err.write(`${service} enters the region from the daemon’s machine, so it moves there first.\n`);

  // With --json, buffer this move's output. It is printed only if the move does not succeed, and so ends the command.
  let document = '';
  const out = { ...environment.out, write: (text: string): void => void (document += text) };
  const moveContext = json ? { ...context, environment: { ...environment, out } } : context;
  const code = await moveInFleet(moveContext, { service, machine: 'local' }, { ...options, detach: false });
  if (code !== EXIT.done) environment.out.write(document);
  return code;
}
