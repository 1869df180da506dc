// Gives each container of a scaled service its own anonymous volumes, in the data directory. Pure.
//
// Compose gives all containers of a service the same mounts. So each container has a *slot*, the model lists the mounts
// of all slots, and `create.ts` has Compose create one slot's container at a time.
import { join, posix } from 'node:path';
import { type ComposeModel, escaped, type ModelMount, type ModelService, unescaped } from '../model.ts';
import { type ProjectPlacement, volumePath } from '../names.ts';
import type { ProjectContainer } from './engine-api.ts';
import { labelsOf } from './rewrite.ts';
import { countOf, mapValues, RUN_LABEL } from './services.ts';
import { anonymousVolume, bound } from './storage.ts';

/** Compose ignores a key that begins with `x-`. */
const SLOT = 'x-idunn-slot';

/** `undefined` for a mount that all containers of its service have. */
export const slotOfMount = (mount: ModelMount): number | undefined => mount[SLOT] as number | undefined;

/** `undefined` for a container without own volumes, or with those that Docker has named. */
export const slotOf = ({ labels }: Pick<ProjectContainer, 'labels'>): number | undefined =>
  Number(labels[RUN_LABEL.slot]) || undefined;

export const hasOwnVolumes = ({ volumes = [] }: ModelService): boolean =>
  volumes.some((mount) => slotOfMount(mount) !== undefined);

const slotsOf = (service: ModelService): readonly number[] =>
  Array.from({ length: countOf(service) }, (_, at) => at + 1);

/** Names the volumes that are still anonymous. The first slot has those that the service would have unscaled. */
export function withOwnVolumes(model: ComposeModel, fleet: string, placement: ProjectPlacement): ComposeModel {
  const volumes = { ...model.volumes };
  const services = mapValues(model.services, (service, name): ModelService => {
    const mounts = service.volumes?.flatMap((mount) => {
      if (mount.type !== 'volume' || mount.source) return mount;
      return slotsOf(service).map((slot) => {
        const source = anonymousVolume(name, posix.resolve('/', unescaped(mount.target)), slot);
        volumes[source] = {
          ...bound(escaped(join(placement.data, volumePath(source)))),
          name: `${placement.name}_${source}`,
          labels: labelsOf(fleet, placement),
        };
        return { ...mount, source, [SLOT]: slot };
      });
    });
    return mounts === undefined ? service : { ...service, volumes: mounts };
  });
  return { ...model, services, volumes };
}

/** The mounts of the container in this slot. */
export const mountsOfSlot = ({ volumes = [] }: ModelService, slot: number): ModelMount[] =>
  volumes.filter((mount) => (slotOfMount(mount) ?? slot) === slot);

/** The slots that need a container. One that has no slot stands for the first that is free. */
export function freeSlots(
  service: ModelService,
  containers: readonly Pick<ProjectContainer, 'labels'>[],
): readonly number[] {
  const free = slotsOf(service).filter((slot) => !containers.some((container) => slotOf(container) === slot));
  const missing = countOf(service) - containers.length;
  return hasOwnVolumes(service) && missing > 0 ? free.slice(-missing) : [];
}

/** The `replaced` containers of a service, by the slot of their successors. Those get the `freeSlots`. */
export function bySlot<Container extends Pick<ProjectContainer, 'labels'>>(
  service: ModelService,
  replaced: readonly Container[],
  remaining: readonly Container[],
): ReadonlyMap<number, Container | undefined> {
  const withoutSlot = replaced.filter((container) => slotOf(container) === undefined);
  const containerOf = (slot: number) => replaced.find((container) => slotOf(container) === slot) ?? withoutSlot.shift();
  return new Map(freeSlots(service, remaining).map((slot) => [slot, containerOf(slot)]));
}

/** The model without the slots that a smaller number of containers in `next` leaves unused. Their volumes stay. */
export const withSlotsOf = (model: ComposeModel, next: ComposeModel): ComposeModel => ({
  ...model,
  services: mapValues(model.services, (service, name) => {
    const count = countOf(next.services[name] ?? service);
    return { ...service, volumes: service.volumes?.filter((mount) => (slotOfMount(mount) ?? 0) <= count) };
  }),
});
