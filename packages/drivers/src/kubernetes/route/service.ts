import { isDeepStrictEqual } from 'node:util';
import type { RouteMember, RouteState } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { parseJsonOrNull } from '@idunn/kernel';
import { LABEL, labelOf, labelsOf, MAIN, ROUTER } from '../names.ts';
import type { KubeLabels, KubeService } from '../objects.ts';

/** Holds the published `RouteState`. Its generation rises with each publication, so no patch is without effect. */
const PUBLISHED = 'idunn/route';
/** Holds the published `RouteContract`, for the routers of a rollout. */
const CONTRACT = 'idunn/contract';

export interface ServiceOrder {
  readonly fleet: string;
  readonly target: string;
  readonly contract: RouteContract;
  readonly member: RouteMember | undefined;
  /** The Service as it was read. The write fails if it has changed since (K2). */
  readonly before: KubeService | null;
}

/**
 * The Service's selector. Without a member, it matches no pod. The selector is never omitted, because Kubernetes would
 * then leave the old endpoints in place.
 */
const selectorFor = (fleet: string, target: string, member: RouteMember | undefined): KubeLabels =>
  labelsOf({ fleet, target, activation: member?.activation ?? 'none' });

export const publishedIn = (service: KubeService | null): RouteState | null =>
  parseJsonOrNull(service?.metadata.annotations?.[PUBLISHED] ?? '') as RouteState | null;

export const contractIn = ({ metadata }: KubeService): RouteContract | null =>
  parseJsonOrNull(metadata.annotations?.[CONTRACT] ?? '') as RouteContract | null;

export const nextGeneration = (before: KubeService | null): number => (publishedIn(before)?.generation ?? 0) + 1;

/** A new Service, or the merge patch of the one before. The user's type and annotations stay. */
export function serviceOf({ fleet, target, contract, member, before }: ServiceOrder): object {
  const { name, listen, protocol, names, prefixes, serviceProtocol } = contract;
  const state: RouteState = {
    route: name,
    generation: nextGeneration(before),
    listen,
    protocol,
    names,
    ...(prefixes && { prefixes }),
    certificates: [],
    members: member === undefined ? [] : [member],
  };
  const cleared = Object.fromEntries(Object.keys(before?.spec.selector ?? {}).map((label) => [label, null]));
  const http2 = serviceProtocol === 'h2c' && { appProtocol: 'kubernetes.io/h2c' };
  return {
    metadata: {
      name,
      ...(before && { resourceVersion: before.metadata.resourceVersion }),
      labels: { [LABEL.fleet]: fleet, [LABEL.target]: target },
      annotations: { [PUBLISHED]: JSON.stringify(state), [CONTRACT]: JSON.stringify(contract) },
    },
    spec: {
      selector: { ...cleared, ...selectorFor(fleet, target, member) },
      // The pods' port is named, because the next build may listen on another.
      ports: [{ name: MAIN, port: listen.port, targetPort: MAIN, ...http2 }],
    },
  };
}

/** The published member counts only while selector and port still lead to it (I3). */
export function routeStateOf(service: KubeService): RouteState | null {
  const state = publishedIn(service);
  if (state === null) return null;
  const { selector, ports = [] } = service.spec;
  const wanted = selectorFor(labelOf(service, 'fleet'), labelOf(service, 'target'), state.members[0]);
  const hasPort = ports.some(({ name, port }) => name === MAIN && port === state.listen.port);
  const isSelected = [MAIN, ROUTER].some((process) =>
    isDeepStrictEqual(selector, { ...wanted, [LABEL.process]: process }),
  );
  if (hasPort && isSelected) return state;
  const because = `The selector or the port of the Service ${service.metadata.name} was edited.`;
  return { ...state, members: [], amiss: { kind: 'edited', because } };
}
