// Extracts the facts about each service that are needed to start and watch a project. They contain no secret, so they
// may be stored. Pure.
import { projectWebsites } from '@idunn/config';
import type { RunnableProject } from '../ports.ts';
import { digestOf } from './digests.ts';
import { mountsInData } from './mounts.ts';
import {
  conditionsOf,
  countOf,
  isDeclaredOneOff,
  joinedBy,
  lendersOf,
  policyOf,
  type RestartPolicy,
} from './services.ts';

export interface ServiceOutline {
  readonly name: string;
  readonly policy: RestartPolicy;
  /** The condition for each service that it waits for. */
  readonly conditions: Readonly<Record<string, string>>;
  /** The services whose namespaces it joins. */
  readonly joins: readonly string[];
  /** What it mounts, relative to the data directory. */
  readonly mounts: readonly string[];
  /** Whether any website leads to it. */
  readonly isWebsite: boolean;
  /** Only further websites lead to it, so the first website can serve without it. */
  readonly isFurtherWebsite?: true;
  /** Whether another service waits for this one to complete. */
  readonly isOneOff: boolean;
  /** Whether another service uses this one's mounts by `volumes_from`, and so needs its container. */
  readonly isLender: boolean;
  /** Whether the image exposes a port, and nothing suggests that the service runs another program than its server. */
  readonly isServer: boolean;
  /** A digest of the service's name, image, command and entry point. It is the same on every member of a region. */
  readonly program: string;
}

export const isFirstWebsite = ({ isWebsite, isFurtherWebsite }: ServiceOutline): boolean =>
  isWebsite && isFurtherWebsite !== true;

export function outlineOf(project: RunnableProject): readonly ServiceOutline[] {
  const { model, written, images } = project;
  const [website = '', ...further] = projectWebsites(project.launch).map(({ service }) => service);
  const services = Object.entries(model.services).filter(([, service]) => countOf(service) > 0);
  return services.map(([name, service]) => {
    const { image, command = null, entrypoint = null } = service;
    const isOneOff = isDeclaredOneOff(written, name);
    const isNeeded = services.some(([other]) => conditionsOf(model, other).has(name));
    // The image was pulled, and the service neither replaces its entry point nor runs a shell as its command.
    const runsImageAsShipped = images[name]?.name !== null && entrypoint === null && !/^\S*sh,/.test(String(command));
    const exposesOwnPort = (images[name]?.ports.length ?? 0) > 0 && image !== images[website]?.id;
    return {
      name,
      policy: policyOf(written.services[name] ?? {}),
      conditions: Object.fromEntries(conditionsOf(model, name)),
      joins: joinedBy(service),
      mounts: mountsInData(project, [name, ...lendersOf(service)]).map(({ path }) => path),
      isWebsite: name === website || further.includes(name),
      ...(name !== website && further.includes(name) && { isFurtherWebsite: true as const }),
      isOneOff,
      isLender: services.some(([, other]) => lendersOf(other).includes(name)),
      isServer: exposesOwnPort && !isOneOff && (isNeeded || runsImageAsShipped),
      program: digestOf([name, images[name]?.sealedId ?? image, command, entrypoint]),
    };
  });
}
