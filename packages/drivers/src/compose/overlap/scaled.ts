// Checks the binding's numbers of containers against what planning cannot see: the images' volumes, and the data (C1).
import { projectOf } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import type { RunnableProject } from '../ports.ts';
import { notScalable, sharedMountsCause } from '../read/replicas.ts';
import { countOf } from '../run/services.ts';
import { whyDatabase, whyUnseen } from './mounts.ts';

/** A number that the compose file allows is never refused. `isShared` is `shared_writers`. */
export async function whyNotScaled(
  { target, launch, model, written }: RunnableProject,
  isShared: boolean,
): Promise<Refusal | null> {
  const { replicas, scale } = projectOf(launch) ?? {};
  for (const [name, count] of Object.entries({ ...replicas, ...scale })) {
    if (count <= countOf(written.services[name] ?? {})) continue;
    const obstacle =
      (await whyDatabase(model, name, [name])) ??
      whyUnseen(model, name, [name]) ??
      (isShared ? null : sharedMountsCause(model, name));
    if (obstacle !== null) return notScalable(target, name, count, obstacle);
  }
  return null;
}
