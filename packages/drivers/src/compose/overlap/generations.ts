// Decides which containers a start keeps, removes or spares while two versions of the website overlap. Pure.
import type { ComposeModel } from '../model.ts';
import { keptServices } from '../run/digests.ts';
import type { ProjectContainer } from '../run/engine-api.ts';
import { RUN_LABEL } from '../run/services.ts';

/** The ids of the website's containers that may be serving requests. */
export interface WebsiteOverlap {
  /** The starting activation's container, if that activation got its lease back. It stays even if a secret changed. */
  readonly own: string | undefined;
  /** The container of the activation that is leaving. */
  readonly other: string | undefined;
  /** The binding has `shared_writers`. */
  readonly isShared: boolean;
}

export interface Generations<Container> {
  /** The services that need no new container. */
  readonly kept: ReadonlySet<string>;
  /** The containers to remove before the start. */
  readonly leaving: readonly Container[];
  /** The leaving activation's container, which keeps serving. It is `undefined` if it also fits the new model. */
  readonly spared: Container | undefined;
}

export function sortGenerations<Container extends Pick<ProjectContainer, 'id' | 'service' | 'isRunning' | 'labels'>>(
  model: ComposeModel,
  containers: readonly Container[],
  overlap: Pick<WebsiteOverlap, 'own' | 'other'> | undefined,
): Generations<Container> {
  const [ownContainer, otherContainer] = [overlap?.own, overlap?.other].map((id) =>
    containers.find((container) => container.id === id && container.isRunning),
  );
  const isCurrent = (container: Container): boolean =>
    ownContainer ? container === ownContainer : keptServices(model, [container]).has(container.service);
  const spared = otherContainer === undefined || isCurrent(otherContainer) ? undefined : otherContainer;
  const unspared = containers.filter((container) => container !== spared);
  const kept = new Set([...keptServices(model, unspared), ...(ownContainer ? [ownContainer.service] : [])]);
  // If the activation already has a website container, its siblings go. Other containers go unless they are kept.
  const leaving = unspared.filter((container) =>
    container.service === ownContainer?.service ? container !== ownContainer : !kept.has(container.service),
  );
  return { kept, leaving, spared };
}

/** Marks the container that starts beside `spared`, for `status` and `logs`. */
export function withSuccessorLabel(model: ComposeModel, spared: ProjectContainer | undefined): ComposeModel {
  const service = spared && model.services[spared.service];
  if (spared === undefined || service === undefined) return model;
  const labels = { ...service.labels, [RUN_LABEL.successor]: 'true' };
  return { ...model, services: { ...model.services, [spared.service]: { ...service, labels } } };
}
