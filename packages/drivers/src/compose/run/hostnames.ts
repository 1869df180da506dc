// Keeps a service's host name when its container is replaced. A server such as RabbitMQ files its data under that name,
// and would start empty under a new one.
import { digestBytes } from '@idunn/kernel';
import type { ComposeModel, ModelService } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import type { ProjectContainer } from './engine-api.ts';
import { countOf, mapValues } from './services.ts';
import { DEFAULT_HOSTNAME, updateLedger } from './stored.ts';

type Named = Pick<ProjectContainer, 'service' | 'hostname'>;

/** It looks like a container's id, as Docker's default does. */
export const fixedHostname = (target: string, service: string): string =>
  digestBytes(`${target}\0${service}`).slice(7, 19);

/** A container with Docker's socket keeps the default, because its program may use the host name as its own id. */
export function mayFixHostname(service: ModelService): boolean {
  const hasSocket =
    service['use_api_socket'] === true || service.volumes?.some(({ source }) => source?.endsWith('.sock'));
  return !hasSocket && countOf(service) === 1 && (service.network_mode ?? service['uts']) === undefined;
}

const keepsHostname = (service: ModelService, written: ModelService = {}): boolean =>
  written['hostname'] === undefined &&
  mayFixHostname(service) &&
  (service.volumes ?? []).some(({ type, read_only: isReadOnly }) => ['volume', 'bind'].includes(type) && !isReadOnly);

/** By service, the host names that Docker once chose for these containers. Their data may lie under those names. */
export function hostnamesToInherit(
  { target, model, written }: Pick<RunnableProject, 'target' | 'model' | 'written'>,
  containers: readonly Named[],
): Readonly<Record<string, string>> {
  const named = containers.filter(
    ({ service, hostname }) =>
      DEFAULT_HOSTNAME.test(hostname) &&
      hostname !== fixedHostname(target, service) &&
      keepsHostname(model.services[service] ?? {}, written.services[service]),
  );
  return Object.fromEntries(named.map(({ service, hostname }) => [service, hostname]));
}

/** Records those names with the data, so that copies and backups have them too. A recorded name stays. */
export async function rememberHostnames(project: RunnableProject, containers: readonly Named[]): Promise<void> {
  const found = hostnamesToInherit(project, containers);
  if (Object.keys(found).length === 0) return;
  await updateLedger(project.placement, (ledger) => ({ ...ledger, hostnames: { ...found, ...ledger.hostnames } }));
}

/** Call it after the digests are made, so that a host name alone replaces no container. */
export const withHostnames = (
  model: ComposeModel,
  { target, written }: Pick<RunnableProject, 'target' | 'written'>,
  inherited: Readonly<Record<string, string>> = {},
): ComposeModel => ({
  ...model,
  services: mapValues(model.services, (service, name) =>
    keepsHostname(service, written.services[name])
      ? { ...service, hostname: inherited[name] ?? fixedHostname(target, name) }
      : service,
  ),
});
