import type { ConfinedGrant, StepLimits } from '@idunn/config';
import { PLACES, STEP_USER } from '@idunn/system';
import { egressEnvironment } from '../bubblewrap/egress/inside.ts';
import { giveHome, giveToSteps, showToSteps } from '../bubblewrap/ownership.ts';
import type { StepContext } from './confinement.ts';
import { stepEnvironment } from './environment.ts';

// What a step in a sandbox and a step in a container have in common.

/** The forwarder and its threads. */
const FORWARDER_PROCESSES = 22;

/** Raises a step's process limit by the runner's `own` processes and, with a network, the forwarder's. */
export function limitsBeside(own: number, { limits, network }: ConfinedGrant): StepLimits {
  const added = own + (network === null ? 0 : FORWARDER_PROCESSES);
  return { ...limits, processes: limits.processes === null ? null : limits.processes + added };
}

export const environmentInside = ({ grant, request }: StepContext<ConfinedGrant>): Record<string, string> => ({
  ...stepEnvironment(grant, PLACES, request),
  ...(grant.network === null ? {} : egressEnvironment(grant.network, grant.environment)),
});

/** For a root daemon: makes the steps' user the owner of its directories, and lets it read the inputs. */
export async function giveStage({ tree, paths, request }: StepContext<ConfinedGrant>): Promise<void> {
  if (request.ownsTree !== true) await giveToSteps(tree, STEP_USER, request.changeOwner);
  await giveHome(paths.home);
  await giveToSteps(paths.temporary);
  await showToSteps(paths.inputs);
}
