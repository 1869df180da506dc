// Fills a new volume with the data that the replaced container has at that path.
import { existsSync } from 'node:fs';
import { chmod, chown, lstat, rename } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { PROJECT_ARTIFACTS } from '@idunn/config';
import { isWithin, type Outcome, ok, syncToDisk } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { loadUntar } from '@idunn/release';
import { isDirectory, makeDirectory, namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { type Archives, archivesIn, roomAt } from '../download.ts';
import type { RunnableProject } from '../ports.ts';
import type { LayerData } from '../watch/data-rules.ts';
import { keepVolume } from '../watch/kept.ts';
import { dataInLayer } from '../watch/layer-data.ts';
import { watcherOf } from '../watch/watcher.ts';
import {
  archivesOf,
  type CarriedCopy,
  carriedCopies,
  forgetCopy,
  isOutdated,
  saveCopy,
  volumeFor,
  withSideFiles,
} from './carried-copies.ts';
import type { ProjectContainer } from './engine-api.ts';
import { implicitVolumes, mountsInData } from './mounts.ts';
import { bySlot, mountsOfSlot, slotOfMount } from './own-volumes.ts';
import { MODES, makeOpenDirectory, walk } from './pinned.ts';
import { below, pathsOf } from './storage.ts';

export interface CarriedFiles {
  /** The container's id. */
  readonly container: string;
  /** The path in the container. */
  readonly from: LayerData;
  /** The volume's directory, relative to the data directory. */
  readonly path: string;
}

type CarriedForService = CarriedFiles & { readonly service: string; readonly slot: number };

/** The containers that a start replaces, and those that it leaves running or starts again. */
type Succession = Readonly<Record<'replaced' | 'remaining', readonly ProjectContainer[]>>;

/** What the project's empty volumes get from the containers that it replaces. */
export async function carriedFrom(
  context: ComposeContext,
  project: RunnableProject,
  { replaced, remaining }: Succession,
): Promise<readonly CarriedForService[]> {
  const { target, model, placement } = project;
  const carried: CarriedForService[] = [];
  for (const [service, definition] of Object.entries(model.services)) {
    const ownAmong = (containers: readonly ProjectContainer[]) => containers.filter((one) => one.service === service);
    const old = ownAmong(replaced).filter(({ hasRun }) => hasRun);
    const slots = bySlot(definition, old, ownAmong(remaining));
    for (const mount of definition.volumes ?? []) {
      const [mounted] = pathsOf(model, { volumes: [mount] });
      const [path, slot] = [mounted && below(placement.data, mounted.path), slotOfMount(mount)];
      const container = slot === undefined ? old[0] : slots.get(slot);
      if (!path || !mounted?.isWritable || container === undefined) continue;
      const inside = posix.resolve('/', mounted.target);
      const isAnonymous = container.anonymous.includes(inside);
      if (container.mounts.includes(inside) && !isAnonymous) continue;
      if (carried.some((one) => one.path === path) || !(await isUnfilled(context, project, path))) continue;

      // If the container cannot be searched, the volume gets whatever lies at its path.
      const searched = isAnonymous ? null : await dataInLayer(context, target, container.id);
      const data = searched?.ok ? searched.value : [{ path: inside, isFile: false }];
      const file = data.find((place) => place.isFile && volumeFor(place) === inside);
      const hasData = data.some((place) => overlap(inside, place.path));
      const from = file ?? { path: inside, isFile: false };
      if (file || hasData) carried.push({ service, slot: slot ?? 1, container: container.id, from, path });
    }
  }
  return carried;
}

const overlap = (one: string, other: string): boolean => isWithin(one, other) || isWithin(other, one);

/** The paths of a replaced container with whose files a volume starts. */
export const carriedPathsOf = (
  project: RunnableProject,
  carried: readonly CarriedFiles[],
  { id, service }: Pick<ProjectContainer, 'id' | 'service'>,
): readonly string[] => [
  ...carried.flatMap(({ container, from }) => (container === id ? from.path : [])),
  ...implicitVolumes(project).flatMap((volume) => (volume.service === service ? volume.target : [])),
];

/** Whether a path of the data is an empty directory or missing, and gets no files from Git. */
async function isUnfilled(context: ComposeContext, { release, placement }: RunnableProject, path: string) {
  const inTree = below('files', path);
  if (inTree !== null && existsSync(join(context.artifactPath(release, PROJECT_ARTIFACTS.tree), inTree))) return false;
  await using walked = await walk(placement.data, path);
  if (walked.found === null) return true;
  return walked.isWhole && walked.found.status.isDirectory() && (await namesIn(walked.found.path)).length === 0;
}

/** Call it before the containers are removed. Safe to repeat. */
export async function carryIntoVolumes(
  context: ComposeContext,
  project: RunnableProject,
  { isDeployment, ...succession }: Succession & { readonly isDeployment: boolean },
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const carried = await carriedFrom(context, project, succession);
  const earlier = await carriedCopies(context, project);
  for (const one of carried) {
    // Only a deployment needs a copy, because only it may be undone.
    const copy = isDeployment ? await saveCopy(context, project.target, one, signal) : null;
    if (copy?.ok === false) return copy;
    const archives = copy === null ? archivesIn(context.engine, one.container) : archivesOf(copy.value);
    const copied = await copyFromContainer(archives, project.placement.data, one, signal);
    if (!copied.ok) return copied;
  }
  for (const copy of earlier.filter(({ path }) => !carried.some((one) => one.path === path))) {
    const finished = await finishEarlier(context, project, copy, signal);
    if (!finished.ok) return finished;
  }

  const follow = ({ id }: ProjectContainer) => watcherOf(context).follow(project.target, id);
  // Without a copy, the files would not come back after a failure, so they count as set aside.
  const withCopy = isDeployment ? carried : [];
  for (const one of succession.replaced) follow(one).noteCarried(carriedPathsOf(project, withCopy, one));
  // A website's container outlives a deployment that fails, and its files are then its own again.
  for (const one of succession.remaining) follow(one).noteCarried([]);
  return ok('carried');
}

/** Brings the data in line with a copy that an earlier deployment has left. */
async function finishEarlier(
  context: ComposeContext,
  project: RunnableProject,
  copy: CarriedCopy,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { target, model, placement } = project;
  const volumes = mountsOfSlot(model.services[copy.service] ?? {}, copy.slot);
  const mounted = pathsOf(model, { volumes }).find((one) => posix.resolve('/', one.target) === volumeFor(copy.from));
  const path = mounted && below(placement.data, mounted.path);
  if (await isOutdated(project, copy)) return ok(path && (await forgetCopy(copy)));
  if (path && (await isUnfilled(context, project, path)))
    return copyFromContainer(archivesOf(copy), placement.data, { ...copy, path }, signal);

  // The failed version's volume must go, or the next deployment would prefer it to the container's newer files.
  const isInUse = mountsInData(project, Object.keys(model.services)).some((one) => overlap(one.path, copy.path));
  if (isInUse) return ok('in use');
  await using volume = await walk(placement.data, copy.path);
  const directory = join(placement.data, copy.path);
  if (volume.isWhole && volume.found?.status.isDirectory())
    await keepVolume(context, target, { service: copy.service, place: volumeFor(copy.from), directory });
  return ok('set aside');
}

/** Fills a missing or empty directory of `data` with one rename. The container may be stopped. */
export async function copyFromContainer(
  archives: Archives,
  data: string,
  { from, path }: CarriedFiles,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const [untar, work] = [await loadUntar(), join(dirname(data), '.idunn-carried')];
  await removeTree(work);
  await makeDirectory(work);
  await using _ = { [Symbol.asyncDispose]: () => removeTree(work) };
  const draft = join(work, 'volume');
  for (const [at, source] of withSideFiles(from).entries()) {
    const [name, top] = [basename(source), join(work, `archive-${at}`)];
    const copied = await archives(source, signal, async (tar) => {
      for (const [file, { kind }] of await untar(tar, top, roomAt(work), signal, `/${name}`))
        if (kind !== 'link') await syncToDisk(join(top, file));
    });
    if (!copied.ok) return copied;
    const status = await lstat(join(top, name)).catch(() => null);
    if (!from.isFile && status?.isDirectory()) await rename(join(top, name), draft);
    if (!from.isFile || !status?.isFile()) continue;
    // The program must be able to write beside its file.
    await makeDirectory(draft);
    await chown(draft, status.uid, status.gid);
    await chmod(draft, MODES.directory);
    await rename(join(top, name), join(draft, name));
    await syncToDisk(draft);
  }
  if (!isDirectory(draft)) return ok('nothing there');

  await makeDirectory(data);
  await using parent = await walk(data, dirname(path), makeOpenDirectory);
  if (!parent.isWhole || !parent.found?.status.isDirectory()) throw new Error(`${parent.at} is no directory`);
  await rename(draft, `${parent.found.path}/${basename(path)}`);
  await syncToDisk(parent.found.path);
  return ok('copied');
}
