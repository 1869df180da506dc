// Decides which containers a start keeps, removes or spares while two versions of the websites overlap. Pure.
import type { ComposeModel } from '../model.ts';
import { stayingContainers } from '../run/digests.ts';
import type { ProjectContainer } from '../run/engine-api.ts';
import { countOf, mapValues, RUN_LABEL } from '../run/services.ts';

/** The ids of the websites' containers that may be serving requests. */
export interface WebsiteOverlap {
  /** The starting activation's containers, if it got its lease back. They stay even if a secret changed. */
  readonly own: readonly string[];
  /** The containers of the activation that is leaving. */
  readonly other: readonly string[];
  /** The binding has `shared_writers`. */
  readonly isShared: boolean;
}

export interface Generations<Container> {
  /** The services that need no new container. */
  readonly kept: ReadonlySet<string>;
  /** The containers to remove before the start. */
  readonly leaving: readonly Container[];
  /** The leaving activation's containers that keep serving, without those that also fit the new model. */
  readonly spared: readonly Container[];
}

export function sortGenerations<Container extends Pick<ProjectContainer, 'id' | 'service' | 'isRunning' | 'labels'>>(
  model: ComposeModel,
  containers: readonly Container[],
  overlap: Pick<WebsiteOverlap, 'own' | 'other'> | undefined,
): Generations<Container> {
  const runningAmong = (ids: readonly string[] = []): readonly Container[] =>
    containers.filter(({ id, isRunning }) => isRunning && ids.includes(id));
  const [own, other] = [runningAmong(overlap?.own), runningAmong(overlap?.other)];
  // A service has the containers that the activation already has. Otherwise those that serve come first.
  const isOpen = ({ service }: Container): boolean => !own.some((one) => one.service === service);
  const staying = [...own, ...stayingContainers(model, [...new Set([...other, ...containers])]).filter(isOpen)];

  const spared = other.filter((container) => !staying.includes(container));
  const leaving = containers.filter((container) => !staying.includes(container) && !spared.includes(container));
  const kept = Object.entries(model.services).flatMap(([name, service]) =>
    staying.filter((container) => container.service === name).length >= countOf(service) ? name : [],
  );
  return { kept: new Set(kept), leaving, spared };
}

/** Marks the containers that start beside the `spared` ones, for `status` and `logs`. */
export const withSuccessorLabels = (model: ComposeModel, spared: readonly ProjectContainer[]): ComposeModel => ({
  ...model,
  services: mapValues(model.services, (service, name) =>
    spared.some((container) => container.service === name)
      ? { ...service, labels: { ...service.labels, [RUN_LABEL.successor]: 'true' } }
      : service,
  ),
});
