// Checks the binding's numbers of containers against what planning cannot see: the images' volumes, and the data (C1).
import { projectOf } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import type { RunnableProject } from '../ports.ts';
import { featuresCause, notScalable, sharedMountsCause } from '../read/replicas.ts';
import { slotOfMount } from '../run/own-volumes.ts';
import { countOf } from '../run/services.ts';
import { whyDatabase, whyUnseen } from './mounts.ts';

/** The mounts never refuse a number that the compose file allows. `isShared` is `shared_writers`. */
export async function whyNotScaled(
  { target, launch, model, written }: RunnableProject,
  isShared: boolean,
): Promise<Refusal | null> {
  const { replicas, scale, ports = [] } = projectOf(launch) ?? {};
  for (const [name, count] of Object.entries({ ...replicas, ...scale })) {
    const isRaised = count > countOf(written.services[name] ?? {});
    // A rollback gets today's numbers, which planning has never compared with its compose file.
    const features = isRaised || (replicas?.[name] ?? 1) > 1 ? featuresCause(model, name, ports) : null;
    if (features !== null) return notScalable(target, name, count, features);
    if (!isRaised) continue;
    const volumes = model.services[name]?.volumes?.filter((mount) => slotOfMount(mount) === undefined);
    const common = { ...model, services: { [name]: { volumes } } };
    const obstacle =
      (await whyDatabase(common, name, [name])) ??
      whyUnseen(common, name, [name]) ??
      (isShared ? null : sharedMountsCause(common, name));
    if (obstacle !== null) return notScalable(target, name, count, obstacle);
  }
  return null;
}
