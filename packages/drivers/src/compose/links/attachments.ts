// Works out which containers join which shared networks, and under which names and addresses. Pure.
import { projectOf, sharedNetworksIn } from '@idunn/config';
import { type ComposeModel, unescaped } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { countOf, mapValues } from '../run/services.ts';

/** A service on a shared network. */
export interface Attachment {
  readonly service: string;
  /** The network's `name:` in the compose files. */
  readonly network: string;
  readonly aliases: readonly string[];
  /** The names of the project's own containers, which this one must never look up on the shared network. */
  readonly hidden: readonly string[];
}

/** An attachment with the network's name in Docker, and with a fixed address if the service gets one. */
export interface PlacedAttachment extends Attachment {
  readonly dockerName: string;
  readonly address: string | undefined;
}

export function attachmentsOf({
  launch,
  model,
  written,
}: Pick<RunnableProject, 'launch' | 'model' | 'written'>): readonly Attachment[] {
  const shared = sharedNetworksIn(projectOf(launch)?.grants);
  return Object.entries(model.services).flatMap(([service, { networks = {} }]) =>
    Object.entries(networks).flatMap(([key, options]) => {
      const { name = '', external } = written.networks?.[key] ?? {};
      if (external || !shared.includes(unescaped(name))) return [];
      // Under Compose, another project may also call a container by the name that Compose gives it.
      const generated = written.services[service]?.container_name ? [] : [`${written.name}-${service}-1`];
      const aliases = [service, ...(options?.aliases ?? []), ...generated];
      return { service, network: unescaped(name), aliases, hidden: namesWithin(written, Object.keys(networks)) };
    }),
  );
}

/** The names that the project's own containers have in these of its networks. */
function namesWithin({ services }: ComposeModel, keys: readonly string[]): readonly string[] {
  const names = Object.entries(services).flatMap(([name, service]) => {
    const common = Object.entries(service.networks ?? {}).filter(([key]) => keys.includes(key));
    if (common.length === 0 || countOf(service) === 0) return [];
    return [name, service.container_name, service['hostname'], ...common.flatMap(([, one]) => one?.aliases ?? [])];
  });
  return [...new Set(names.filter((name) => typeof name === 'string').map(unescaped))].toSorted();
}

/** The model with the shared networks. Their low priority leaves each container's first network as it was. */
export function withAttachments(model: ComposeModel, attachments: readonly PlacedAttachment[]): ComposeModel {
  if (attachments.length === 0) return model;
  const services = mapValues(model.services, (service, name) => {
    const joined = attachments
      .filter((one) => one.service === name)
      .map(({ dockerName, aliases, address }) => [dockerName, { aliases, ipv4_address: address, priority: -1 }]);
    return joined.length === 0
      ? service
      : { ...service, networks: { ...service.networks, ...Object.fromEntries(joined) } };
  });
  const networks = attachments.map(({ dockerName }) => [dockerName, { name: dockerName, external: true }]);
  return { ...model, services, networks: { ...model.networks, ...Object.fromEntries(networks) } };
}

/**
 * A start connects its containers itself, and some versions of Compose would attach them under a key that Docker cannot
 * disconnect. So only a service with `pre_start` hooks has the shared networks in its model, for the hooks' containers.
 */
export const withHookAttachments = (model: ComposeModel, attachments: readonly PlacedAttachment[]): ComposeModel =>
  withAttachments(
    model,
    attachments.filter(({ service }) => model.services[service]?.['pre_start'] !== undefined),
  );
