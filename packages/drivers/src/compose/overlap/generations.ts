// Tells the website's two generations apart during a start. Pure.
import type { ComposeModel } from '../model.ts';
import { keptServices } from '../run/digests.ts';
import type { ProjectContainer } from '../run/engine-api.ts';
import { RUN_LABEL } from '../run/services.ts';

/** The website's containers that may have requests, by id. */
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
  /** The other activation's container, unless the model has it unchanged. */
  readonly spared: Container | undefined;
}

export function sortGenerations<Container extends Pick<ProjectContainer, 'id' | 'service' | 'isRunning' | 'labels'>>(
  model: ComposeModel,
  found: readonly Container[],
  overlap: Pick<WebsiteOverlap, 'own' | 'other'> | undefined,
): Generations<Container> {
  const [own, other] = [overlap?.own, overlap?.other].map((id) => found.find((one) => one.id === id && one.isRunning));
  const isCurrent = (one: Container): boolean => (own ? one === own : keptServices(model, [one]).has(one.service));
  const spared = other === undefined || isCurrent(other) ? undefined : other;
  const rest = found.filter((one) => one !== spared);
  const kept = new Set([...keptServices(model, rest), ...(own ? [own.service] : [])]);
  const leaving = rest.filter((one) => (one.service === own?.service ? one !== own : !kept.has(one.service)));
  return { kept, leaving, spared };
}

/** Marks the container that starts beside `spared`, for `status` and `logs`. */
export function withSuccessorLabel(model: ComposeModel, spared: ProjectContainer | undefined): ComposeModel {
  const service = spared && model.services[spared.service];
  if (spared === undefined || service === undefined) return model;
  const labels = { ...service.labels, [RUN_LABEL.successor]: 'true' };
  return { ...model, services: { ...model.services, [spared.service]: { ...service, labels } } };
}
