// Works out which containers join which shared networks, and under which names and addresses. Pure.
import { projectOf, sharedNetworksIn } from '@idunn/config';
import { type ComposeModel, unescaped } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { mapValues } from '../run/services.ts';

/** A service on a shared network. */
export interface Attachment {
  readonly service: string;
  /** The network's `name:` in the compose files. */
  readonly network: string;
  readonly aliases: readonly string[];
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
      return { service, network: unescaped(name), aliases: [service, ...(options?.aliases ?? []), ...generated] };
    }),
  );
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
