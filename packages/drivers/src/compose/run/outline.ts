// What starting and watching a project need to know of each service. It holds no secret, so it may be stored. Pure.
import { projectOf } from '@idunn/config';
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
  readonly isWebsite: boolean;
  /** Another service waits until it has completed. */
  readonly isOneOff: boolean;
  /** Another service takes over its mounts, and so needs its container. */
  readonly isLender: boolean;
  /** Its image exposes a port, and nothing suggests that the service runs something else than that server. */
  readonly isServer: boolean;
  /** A digest of what it runs. */
  readonly program: string;
}

export function outlineOf(project: RunnableProject): readonly ServiceOutline[] {
  const { model, written, images } = project;
  const website = projectOf(project.launch)?.website?.service ?? '';
  const services = Object.entries(model.services).filter(([, service]) => countOf(service) > 0);
  return services.map(([name, service]) => {
    const { image, command = null, entrypoint = null } = service;
    const isOneOff = isDeclaredOneOff(written, name);
    const isNeeded = services.some(([other]) => conditionsOf(model, other).has(name));
    const isAsShipped = images[name]?.name !== null && entrypoint === null && !/^\S*sh,/.test(String(command));
    const isExposing = (images[name]?.ports.length ?? 0) > 0 && image !== images[website]?.id;
    return {
      name,
      policy: policyOf(written.services[name] ?? {}),
      conditions: Object.fromEntries(conditionsOf(model, name)),
      joins: joinedBy(service),
      mounts: mountsInData(project, [name, ...lendersOf(service)]).map(({ path }) => path),
      isWebsite: name === website,
      isOneOff,
      isLender: services.some(([, other]) => lendersOf(other).includes(name)),
      isServer: isExposing && !isOneOff && (isNeeded || isAsShipped),
      program: digestOf([name, image, command, entrypoint]),
    };
  });
}
