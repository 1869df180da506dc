import { digestBytes } from '@idunn/kernel';
import type { KubeLabels, KubeObject } from './objects.ts';

export const LABEL = {
  fleet: 'idunn/fleet',
  target: 'idunn/target',
  activation: 'idunn/activation',
  process: 'idunn/process',
} as const;

/** Names the service's own process, the container of every pod, and its port. */
export const MAIN = 'main';
/** The process of a rollout's router pods. No job or companion can have this name. */
export const ROUTER = 'idunn.router';

/** Whom an object belongs to. Without `process`, it is the service's own. */
export interface PodOwner {
  readonly fleet: string;
  readonly target: string;
  readonly activation: string;
  readonly process?: string;
}

export const labelsOf = ({ fleet, target, activation, process = MAIN }: PodOwner): KubeLabels => ({
  [LABEL.fleet]: fleet,
  [LABEL.target]: target,
  [LABEL.activation]: activation,
  [LABEL.process]: process,
});

export const labelOf = ({ metadata }: KubeObject, label: keyof typeof LABEL): string =>
  metadata.labels?.[LABEL[label]] ?? '';

export const selectorOf = (labels: KubeLabels): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join();

/** The name of a process's set and Secret (K6). It stays within the 52 characters that a StatefulSet may have. */
export function objectName({ target, activation, process = MAIN }: Omit<PodOwner, 'fleet'>): string {
  const readable = (process === MAIN ? target : `${target}-${process}`).toLowerCase().replaceAll(/[^a-z0-9]/g, '-');
  return `${readable.slice(0, 39)}-${digestBytes(`${activation}/${process}`).slice(-12)}`;
}
