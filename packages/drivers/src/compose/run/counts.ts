// Applies the plan's numbers of containers to a model. Pure.
import type { ProjectContract } from '@idunn/config';
import type { ComposeModel, ModelService } from '../model.ts';
import { deployOf, mapValues, without } from './services.ts';

function withoutCount(service: ModelService): ModelService {
  const counted = without(service, 'scale');
  return service['deploy'] === undefined ? counted : { ...counted, deploy: without(deployOf(service), 'replicas') };
}

/** Leaves one container of each website with replicas. The further replicas start the others. */
export const asFirstReplica = (model: ComposeModel, replicas: ProjectContract['replicas'] = {}): ComposeModel => ({
  ...model,
  services: mapValues(model.services, (service, name) =>
    Object.hasOwn(replicas, name) ? withoutCount(service) : service,
  ),
});

export const withScale = (model: ComposeModel, scale: ProjectContract['scale'] = {}): ComposeModel => ({
  ...model,
  services: mapValues(model.services, (service, name) =>
    Object.hasOwn(scale, name) ? { ...withoutCount(service), scale: scale[name] } : service,
  ),
});
