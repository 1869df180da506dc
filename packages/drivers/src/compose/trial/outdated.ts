// Two models of a project both have today's secrets. So only its containers show that a secret was rotated.
import type { StateChange } from '@idunn/authority';
import { stateOf } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import type { ComposeModel } from '../model.ts';
import { livePlacement } from '../names.ts';
import { containersOf, type ProjectContainer } from '../run/engine-api.ts';
import { prepareProject } from '../run/prepare.ts';
import { RUN_LABEL } from '../run/services.ts';

/** The services with a running container that differs from the model, which must be of the live placement. */
export function outdatedIn(model: ComposeModel, containers: readonly ProjectContainer[]): readonly string[] {
  const outdated = containers.filter(
    ({ isRunning, service, labels }) =>
      isRunning && labels[RUN_LABEL.digest] !== model.services[service]?.labels?.[RUN_LABEL.digest],
  );
  return [...new Set(outdated.map(({ service }) => service))];
}

/** The services that a deployment replaces, although its model equals the live version's. */
export async function servicesWithRotatedSecrets(
  context: ComposeContext,
  { plan, release }: StateChange,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { target, launch } = plan;
  if (launch.secrets.length === 0) return [];
  const placement = livePlacement(context, target, stateOf(plan));
  const next = await prepareProject(context, { target, release, launch }, placement, signal);
  const found = await containersOf(context, placement.name);
  if (!next.ok || !found.ok) return [];
  return outdatedIn(next.value.model, found.value).filter((name) => name in next.value.model.services);
}
