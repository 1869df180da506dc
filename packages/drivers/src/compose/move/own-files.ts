// Finds what becomes of the files that an old project's containers have written outside their volumes (D1).
import { resolve } from 'node:path';
import type { DroppedData } from '@idunn/authority';
import { isWithin, type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { volumeForFile } from '../run/carried-copies.ts';
import { type CarriedFiles } from '../run/carry.ts';
import type { WithEngine } from '../run/engine-api.ts';
import { implicitVolumes, mountsInData } from '../run/mounts.ts';
import { below } from '../run/storage.ts';
import type { LayerData } from '../watch/data-rules.ts';
import { dataEndingWith } from '../watch/own-data.ts';
import type { MountPair, OldMount } from './pairing.ts';
import type { PlainContainer } from './plain-project.ts';

interface OldStorage {
  readonly containers: readonly PlainContainer[];
  readonly mounts: readonly OldMount[];
  readonly pairs: readonly MountPair[];
}

/**
 * What a new volume at `target` starts with, given the paths that the container has `changed`. Pure.
 * It needs only names, so the copy after the container's stop finds what the rehearsal has found.
 */
export function seedOf(target: string, changed: readonly string[]): LayerData | null {
  if (changed.some((path) => path !== target && isWithin(path, target))) return { path: target, isFile: false };
  const file = changed.find((path) => volumeForFile(path) === target);
  return file === undefined ? null : { path: file, isFile: true };
}

/** The volumes that only the new project has, and the old containers' own files with which they start. */
export async function unmountedData(
  { engine }: WithEngine,
  { containers, mounts, pairs }: OldStorage,
  project: RunnableProject,
): Promise<Outcome<readonly CarriedFiles[]>> {
  const implicit = implicitVolumes(project).map(({ path }) => path);
  const carried: CarriedFiles[] = [];
  for (const service of Object.keys(project.model.services)) {
    const old = containers.filter((one) => one.service === service && !one.isOneOff);
    const mounted = mounts.flatMap((mount) => (mount.service === service ? mount.target : []));
    const added = mountsInData(project, [service]).filter(
      ({ path, isWritable }) => isWritable && below('files', path) === null && pairs.every((one) => one.path !== path),
    );
    // Each container of a scaled service has its own volume at one target.
    for (const [target, volumes] of Map.groupBy(added, (mount) => resolve('/', mount.target))) {
      for (const [slot, { path }] of volumes.entries()) {
        const container = old[slot]?.id;
        if (container === undefined || carried.some((one) => one.path === path)) continue;
        if (implicit.includes(path)) carried.push({ container, path, from: { path: target, isFile: false } });
        if (implicit.includes(path) || mounted.includes(target)) continue;

        const changes = await engine.changes(container);
        if (!changes.ok) return changes;
        // Docker lists the mount points too.
        const changed = (changes.value ?? []).flatMap(({ Path }) =>
          mounted.some((point) => isWithin(point, Path)) ? [] : Path,
        );
        const from = seedOf(target, changed);
        if (from !== null) carried.push({ container, path, from });
      }
    }
  }
  return ok(carried);
}

/** The data that stays in the old containers. A proxy that is left out has only its certificates there. */
export function droppedData(
  context: ComposeContext,
  { containers, unmounted }: { containers: readonly PlainContainer[]; unmounted: readonly CarriedFiles[] },
  { target, model, launch }: Pick<RunnableProject, 'target' | 'model' | 'launch'>,
): Promise<readonly DroppedData[]> {
  const ending = containers
    .filter(({ service, isOneOff }) => !isOneOff && Object.hasOwn(model.services, service))
    .map(({ id, service }) => ({
      id,
      service,
      carried: unmounted.flatMap(({ container, from }) => (container === id ? from.path : [])),
    }));
  return dataEndingWith(context, target, ending, launch);
}
