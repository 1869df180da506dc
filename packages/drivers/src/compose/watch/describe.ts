// Turns what Docker says about a project's containers into their status, and finds those in trouble. Pure.

import { CRASH_LOOP, calmNeededMs, pausesBetween } from '@idunn/authority';
import type { ProjectContract } from '@idunn/config';
import type { ContainerStatus } from '@idunn/release';
import type { InspectedContainer } from '../inspected.ts';
import { RUN_LABEL } from '../run/services.ts';
import { numberOf, ownerOf, serviceOf } from './containers.ts';
import type { ContainerNote } from './notes.ts';

export interface ContainerCircumstances {
  /** `null` until a deployment has succeeded. */
  readonly outline: Pick<ProjectContract, 'services' | 'website' | 'websites' | 'ports'> | null;
  /** The project is up and nothing is changing it, so every container should run. */
  readonly isSettled: boolean;
  /** When the live version was admitted. Earlier crashes do not count: many apps crash until their database is up. */
  readonly admittedMs: number;
  readonly nowMs: number;
}

export interface NotedContainer {
  readonly container: InspectedContainer;
  readonly note: Pick<ContainerNote, 'restarts' | 'stops' | 'crashes'>;
  /** What is wrong with the further websites that it serves. */
  readonly websiteFaults?: readonly string[];
}

/**
 * What an operator calls a container: its service, with its number if the service has several. The number of a
 * website's replica stays the same, so the container that a replica is replacing ends in `-old`.
 */
export function nameAmong(all: readonly InspectedContainer[], container: InspectedContainer): string {
  const service = serviceOf(container);
  const siblings = all.filter((other) => serviceOf(other) === service);
  if (siblings.every((other) => ownerOf(other) === 1))
    return siblings.length > 1 ? `${service}-${numberOf(container)}` : service;
  return `${service}-${ownerOf(container)}${hasSuccessor(all, container) ? '-old' : ''}`;
}

/** Whether a newer container has replaced this one, which then only finishes its requests and is meant to end. */
const hasSuccessor = (all: readonly InspectedContainer[], container: InspectedContainer): boolean =>
  all
    .filter((other) => serviceOf(other) === serviceOf(container) && ownerOf(other) === ownerOf(container))
    .some((other) =>
      ownerOf(other) === 1
        ? numberOf(other) > numberOf(container) && other.Config.Labels?.[RUN_LABEL.successor] !== undefined
        : Date.parse(other.Created) > Date.parse(container.Created),
    );

/**
 * Returns a status for each container, and for each service that has no container. `noted` is `null` if Docker did not
 * answer. Pure.
 */
export function describeContainers(
  noted: readonly NotedContainer[] | null,
  circumstances: ContainerCircumstances,
): ContainerStatus[] {
  const all = (noted ?? []).map(({ container }) => container);
  // The first website comes first, because commands choose it by default.
  const rank = ({ isWebsite, service }: ContainerStatus): number =>
    isWebsite ? 1 + Number(service === circumstances.outline?.website?.service) : 0;
  const withoutContainer = (circumstances.outline?.services ?? []).filter(
    ({ name }) => !all.some((container) => serviceOf(container) === name),
  );
  return [
    ...(noted ?? []).map((entry) => {
      const status = describe(nameAmong(all, entry.container), entry, circumstances);
      return circumstances.isSettled && hasSuccessor(all, entry.container)
        ? { ...status, isWebsite: false, trouble: null }
        : status;
    }),
    ...withoutContainer.map(({ name, isOneOff }): ContainerStatus => {
      const trouble = noted !== null && circumstances.isSettled && !isOneOff ? 'is missing' : null;
      return { ...plannedStatus(name, circumstances), state: noted === null ? 'unknown' : 'absent', trouble };
    }),
  ].toSorted((a, b) => rank(b) - rank(a) || a.service.localeCompare(b.service));
}

function plannedStatus(
  service: string,
  { outline }: ContainerCircumstances,
): Omit<ContainerStatus, 'state' | 'trouble'> {
  const { image = null, isOneOff = false } = outline?.services.find(({ name }) => name === service) ?? {};
  const ports = (outline?.ports ?? [])
    .filter((published) => published.service === service)
    .map(({ port, listen }) => ({ listen: addressOf(listen.host, listen.port), port, protocol: 'tcp' }));
  const unseen = { health: null, imageId: null, since: null, restarts: 0, exitCode: null };
  return {
    name: service,
    service,
    image,
    isOneOff,
    isWebsite: [outline?.website, ...Object.values(outline?.websites ?? {})].some((one) => one?.service === service),
    ports,
    ...unseen,
  };
}

function describe(name: string, noted: NotedContainer, circumstances: ContainerCircumstances): ContainerStatus {
  const { container, note } = noted;
  const { State, Image } = container;
  const state = stateOf(container);
  const hasEnded = state === 'completed' || state === 'exited';
  const planned = plannedStatus(serviceOf(container), circumstances);
  const status = {
    ...planned,
    name,
    state,
    health: state === 'running' ? healthOf(container) : null,
    imageId: Image,
    since: state === 'created' ? null : new Date(hasEnded ? State.FinishedAt : State.StartedAt).toJSON(),
    restarts: note.restarts,
    ...(note.stops !== undefined && { stops: note.stops }),
    exitCode: hasEnded ? State.ExitCode : null,
    ports: [...planned.ports, ...dockerPorts(container)],
  };
  return { ...status, trouble: troubleOf(status, noted, circumstances) };
}

function stateOf({ State: { Status, ExitCode } }: InspectedContainer): ContainerStatus['state'] {
  if (Status === 'created' || Status === 'running' || Status === 'paused') return Status;
  return ExitCode === 0 ? 'completed' : 'exited';
}

function healthOf({ State: { Health } }: InspectedContainer): ContainerStatus['health'] {
  const { Status, FailingStreak } = Health ?? {};
  // After a backup has paused the container, Docker says `unhealthy` until the next check, although no check failed.
  if (Status === 'unhealthy') return FailingStreak === 0 ? 'healthy' : 'unhealthy';
  return Status === 'starting' || Status === 'healthy' ? Status : null;
}

/** Says what is wrong with a container. The text has no count, because it becomes an incident's detail. */
function troubleOf(
  { state, health, exitCode, isOneOff, service }: Omit<ContainerStatus, 'trouble'>,
  { container, note: { crashes }, websiteFaults = [] }: NotedContainer,
  circumstances: ContainerCircumstances,
): string | null {
  const lastCrash = crashes.at(-1);
  const isWebsite = circumstances.outline?.website?.service === service;
  if (lastCrash !== undefined && state !== 'completed' && isCrashLoop(crashes, isWebsite, circumstances)) {
    return `keeps crashing, and last ${endText(lastCrash.exitCode, lastCrash.isOutOfMemory)}`;
  }
  if (health === 'unhealthy') return 'fails its health check';
  if (!circumstances.isSettled) return null;
  if (state === 'exited') return endText(exitCode, container.State.OOMKilled);
  if (state === 'created') return isOneOff ? null : 'has not started';
  if (state === 'paused') return 'is paused';
  return websiteFaults.length === 0 ? null : websiteFaults.join(', and ');
}

function isCrashLoop(
  crashes: ContainerNote['crashes'],
  isWebsite: boolean,
  { admittedMs, nowMs }: ContainerCircumstances,
): boolean {
  const times = crashes.map(({ atMs }) => atMs).filter((atMs) => atMs >= admittedMs);
  const pausesMs = pausesBetween(times);
  // A crash loop of the website has its own incident, which accounts for the back-off. This report must not outlast
  // that incident, so the website's pauses are ignored here.
  const calmMs = calmNeededMs(isWebsite ? [] : pausesMs);
  return pausesMs.length >= CRASH_LOOP.crashes - 1 && nowMs - Math.max(...times) < calmMs;
}

const endText = (exitCode: number | null, isOutOfMemory: boolean): string =>
  isOutOfMemory ? 'was killed for lack of memory' : `exited with code ${exitCode}`;

const addressOf = (host: string, port: number | string): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

/** The ports that Docker publishes itself, such as UDP ports. */
const dockerPorts = ({ NetworkSettings }: InspectedContainer): ContainerStatus['ports'] =>
  Object.entries(NetworkSettings?.Ports ?? {}).flatMap(([inner, bound]) =>
    (bound ?? []).slice(0, 1).map(({ HostIp, HostPort }) => ({
      listen: addressOf(HostIp, HostPort),
      port: Number.parseInt(inner, 10),
      protocol: inner.split('/')[1] ?? 'tcp',
    })),
  );
