// For a take-over, finds the old project's data on the machine, and which of it the new project would leave behind.
import { realpath, stat } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { projectOf } from '@idunn/config';
import { isErrno, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { namesIn } from '@idunn/system/files';
import { LABEL, placeOfPath, TREE_PATH, volumePath } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import type { CarriedFiles } from '../run/carry.ts';
import type { WithEngine } from '../run/engine-api.ts';
import { mountsInData } from '../run/mounts.ts';
import { below, deviceOf, pathsOf } from '../run/storage.ts';
import { volumeDirectory } from '../volume.ts';
import { unmountedData } from './own-files.ts';
import { type MountPair, type OldMount, pairMounts, type SharedMounts, unpaired } from './pairing.ts';
import {
  allContainers,
  allVolumes,
  directoryOf,
  nameOf,
  type PlainContainer,
  plainContainers,
  plainProjectOf,
} from './plain-project.ts';

export interface OldProject {
  readonly name: string;
  readonly containers: readonly PlainContainer[];
  readonly pairs: readonly MountPair[];
  /** The new volumes whose data lies in an old container's own files. */
  readonly unmounted: readonly CarriedFiles[];
  /** The volumes and paths with data that the new project does not mount. */
  readonly leftBehind: readonly string[];
}

type FoundMount = OldMount & { readonly isWritable: boolean };

export async function readOldProject(
  context: WithEngine,
  name: string,
  project: RunnableProject,
): Promise<Outcome<OldProject>> {
  const containers = await plainContainers(context, name);
  if (!containers.ok) return containers;
  const old = await oldMounts(context, name, containers.value, project);
  if (!old.ok) return old;

  const next = Object.keys(project.model.services).flatMap((service) =>
    mountsInData(project, [service])
      .filter(({ kind }) => kind !== 'file')
      .map(({ path, target }) => ({ service, path, target: resolve('/', target) })),
  );
  const uploaded = [...project.uploads.keys()].map((path) => join('files', path));
  const pairs = pairMounts(old.value, next);
  const leftBehind = new Set<string>();
  for (const mount of unpaired(old.value, pairs, await sharedMounts(name, project))) {
    // A proxy that is left out keeps only its certificates, and the router gets its own.
    if (projectOf(project.launch)?.leftOut?.includes(mount.service)) continue;
    if (uploaded.includes(mount.namesake ?? '') || !(await holdsData(mount))) continue;
    const what = mount.volume === null ? (mount.source ?? 'a deleted path') : `the volume ${mount.volume}`;
    leftBehind.add(`${what} (${mount.target} in ${mount.service})`);
  }

  const unshared = await checkNoOtherWriter(context, name, pairs);
  if (!unshared.ok) return unshared;
  const unmounted = await unmountedData(context, { containers: containers.value, mounts: old.value, pairs }, project);
  if (!unmounted.ok) return unmounted;
  const found = { pairs, unmounted: unmounted.value, leftBehind: [...leftBehind] };
  return ok({ name, containers: containers.value, ...found });
}

/** Refuses if a container outside the old project can write to its data, because the take-over would not stop it. */
async function checkNoOtherWriter(
  context: WithEngine,
  name: string,
  pairs: readonly MountPair[],
): Promise<Outcome<unknown>> {
  const all = await allContainers(context);
  if (!all.ok) return all;
  for (const other of all.value.filter((one) => one.State === 'running' && plainProjectOf(one) !== name)) {
    const container = nameOf(other);
    for (const { Name, Source, RW } of other.Mounts ?? []) {
      if (!RW || !pairs.some(({ source }) => below(source, Source) !== null)) continue;
      const mounts = `${container} also mounts ${Name ?? Source}`;
      const reason = `The container ${mounts}, and the copy would lack what it writes there.`;
      const remedy = `Run docker stop ${container}. Or share the data: mount it as an external volume or a host path.`;
      return refused(refusal('compose-drops-data', reason, { remedy }));
    }
  }
  return ok(null);
}

async function oldMounts(
  context: WithEngine,
  name: string,
  containers: readonly PlainContainer[],
  { launch }: RunnableProject,
): Promise<Outcome<readonly FoundMount[]>> {
  const volumes = await allVolumes(context);
  if (!volumes.ok) return volumes;
  const [directory, inTree] = [directoryOf(containers), dirname(projectOf(launch)?.files[0] ?? '')];
  // A mount's namesake is where the new project would keep the same path or volume in its data directory.
  const namesakeOf = (path: string): string | null => {
    const place = directory === null ? null : placeOfPath(join(TREE_PATH, inTree, relative(directory, path)));
    return place === null || place.kind === 'host' ? null : place.inData;
  };

  const result: FoundMount[] = [];
  for (const { service, mounts } of containers.filter(({ isOneOff }) => !isOneOff)) {
    for (const { Type, Name, Source, Destination, RW } of mounts) {
      const common = { service, target: resolve('/', Destination), isWritable: RW };
      const volume = volumes.value.find((one) => one.Name === Name);
      if (Type === 'bind')
        result.push({ ...common, volume: null, source: await realOrNull(Source), namesake: namesakeOf(Source) });
      if (volume === undefined || volume.Options?.['type'] === 'tmpfs') continue;
      const path = volumeDirectory(volume);
      const key = volume.Labels?.[LABEL.project] === name ? volume.Labels['com.docker.compose.volume'] : undefined;
      const namesake = key === undefined ? null : volumePath(key);
      result.push({ ...common, volume: volume.Name, source: path && (await realOrNull(path)), namesake });
    }
  }
  return ok(result);
}

async function sharedMounts(name: string, { model, written }: RunnableProject): Promise<SharedMounts> {
  const mounted = Object.values(model.services).flatMap((service) => pathsOf(model, service));
  const paths = await Promise.all(mounted.map(({ path }) => realOrNull(path)));
  const volumes = Object.entries(written.volumes ?? {}).flatMap(([key, volume]) => {
    const isRemote = volume.driver_opts?.['device'] !== undefined && deviceOf(volume) === null;
    return [...(volume.external || isRemote ? [volume.name ?? key] : []), ...(isRemote ? [`${name}_${key}`] : [])];
  });
  return { paths: paths.filter((path) => path !== null), volumes };
}

const realOrNull = (path: string): Promise<string | null> =>
  realpath(path).catch((error: unknown) => {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return null;
    throw error;
  });

/** Whether a mount holds data. One that Idunn cannot look into counts as holding data (I10). */
async function holdsData({ source, volume, isWritable }: FoundMount): Promise<boolean> {
  if (volume === null && !isWritable) return false;
  if (source === null) return true;
  const status = await stat(source);
  return status.isDirectory() ? (await namesIn(source)).length > 0 : status.isFile() && status.size > 0;
}
