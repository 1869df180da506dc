// Obtains the grants that services need on a machine with an agent. The daemon only reports which are missing.
import { type Answer, answered, declined, type MachinePreparation, type PrepareMachinesRequest } from '@idunn/client';
import type { Context } from '../context.ts';

interface GrantOptions {
  readonly yes?: boolean | undefined;
}

async function grantMissing(
  { environment, client, json }: Context,
  request: PrepareMachinesRequest,
  { machines }: MachinePreparation,
  { yes = false }: GrantOptions,
): Promise<Answer<null>> {
  if (machines.length === 0) return answered(null);
  const { askAndGrant } = await import('./ask-owner.ts');
  const options = { json, ...(yes && { yes }) };
  for (const machine of machines) {
    const granted = await (environment.caller?.grant?.(machine) ?? askAndGrant(environment, machine, options));
    if (!granted.ok) return granted;
  }

  // Now that the grants are given, the same call creates the data directories.
  const after = await client.prepareMachines(request);
  if (!after.ok) return after;
  const [stillUnprepared] = after.value.machines;
  if (stillUnprepared === undefined) return answered(null);
  const places = stillUnprepared.missing.places.join(', ') || 'a part of that';
  const reason = `${stillUnprepared.name} still refuses ${places}.`;
  return declined('agent-not-granted', reason, 'In the binding, name only paths outside the agent’s own directories.');
}

/**
 * Asks once, and grants over ssh what the services need on `machine`, even if their bindings still name another
 * machine. The daemon's own machine needs no grants.
 */
export async function grantOnMachine(
  context: Context,
  machine: string,
  services: readonly string[],
  options: GrantOptions,
  purpose: Pick<PrepareMachinesRequest, 'forMove'> = {},
): Promise<Answer<null>> {
  const request = { machine, services: [...services], ...purpose };
  const preparation = await context.client.prepareMachines(request);
  return preparation.ok ? grantMissing(context, request, preparation.value, options) : preparation;
}

/**
 * Grants what is missing before a deployment, for these services and their parts, on the machines that were added by
 * ssh.
 */
export async function grantForDeployment(
  context: Context,
  services: readonly string[],
  options: GrantOptions,
  machine?: string,
): Promise<Answer<null>> {
  const request = { services: [...services], ...(machine !== undefined && { machine }) };
  const preparation = await context.client.prepareMachines(request);
  // This call fails for an older daemon, a tenant or a restricted key. Go on: planning refuses what is not granted.
  if (!preparation.ok) return answered(null);
  const machines = preparation.value.machines.filter(({ ssh }) => ssh !== null);
  return grantMissing(context, request, { ...preparation.value, machines }, options);
}
