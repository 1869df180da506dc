// Fills a new volume with the data that the replaced container has at that path.
import { existsSync } from 'node:fs';
import { chmod, chown, lstat, rename } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { PROJECT_ARTIFACTS } from '@idunn/config';
import { freeBytesAtSync, type Outcome, ok, syncToDisk } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { loadUntar } from '@idunn/release';
import { isDirectory, makeDirectory, namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { SPARE_BYTES } from '../data/room.ts';
import type { RunnableProject } from '../ports.ts';
import { dataInLayer, isAtOrBelow, type LayerData } from '../watch/layer-data.ts';
import type { ProjectContainer, WithEngine } from './engine-api.ts';
import { slotOfMount } from './own-volumes.ts';
import { MODES, makeOpenDirectory, walk } from './pinned.ts';
import { below, pathsOf } from './storage.ts';

/** SQLite keeps its newest writes in these files beside the database. */
const SIDE_FILES = ['', '-wal', '-journal'];

/** A volume at this path starts with the file, which no volume at its own directory could keep. */
export const volumeForFile = (path: string): string => `${path}.d`;

export interface CarriedFiles {
  /** The container's id. */
  readonly container: string;
  /** The path in the container. */
  readonly from: LayerData;
  /** The volume's directory, relative to the data directory. */
  readonly path: string;
}

/** What the project's empty volumes get from the containers that it replaces. */
export async function carriedFrom(
  context: ComposeContext,
  project: RunnableProject,
  containers: readonly ProjectContainer[],
): Promise<Outcome<readonly CarriedFiles[]>> {
  const { target, model, placement } = project;
  const carried: CarriedFiles[] = [];
  for (const [service, replaced] of Map.groupBy(containers, (container) => container.service)) {
    for (const mount of model.services[service]?.volumes ?? []) {
      const [mounted] = pathsOf(model, { volumes: [mount] });
      const [path, slot] = [mounted && below(placement.data, mounted.path), slotOfMount(mount)];
      const container = replaced.filter(({ hasRun }) => hasRun)[(slot ?? 1) - 1];
      if (!path || !mounted?.isWritable || container === undefined) continue;
      const inside = posix.resolve('/', mounted.target);
      const isAnonymous = container.anonymous.includes(inside);
      if (container.mounts.includes(inside) && !isAnonymous) continue;
      if (carried.some((one) => one.path === path) || !(await isUnfilled(context, project, path))) continue;

      const data = isAnonymous
        ? ok([{ path: inside, isFile: false }])
        : await dataInLayer(context, target, container.id);
      if (!data.ok) return data;
      const file = data.value.find((place) => place.isFile && volumeForFile(place.path) === inside);
      const hasData = data.value.some((place) => isAtOrBelow(inside, place.path) || isAtOrBelow(place.path, inside));
      if (file || hasData)
        carried.push({ container: container.id, from: file ?? { path: inside, isFile: false }, path });
    }
  }
  return ok(carried);
}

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
  containers: readonly ProjectContainer[],
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const carried = await carriedFrom(context, project, containers);
  if (!carried.ok) return carried;
  for (const one of carried.value) {
    const copied = await copyFromContainer(context, project.placement.data, one, signal);
    if (!copied.ok) return copied;
  }
  return carried;
}

/** Fills a missing or empty directory of `data` with one rename. The container may be stopped. */
export async function copyFromContainer(
  { engine }: WithEngine,
  data: string,
  { container, from, path }: CarriedFiles,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const [untar, work] = [await loadUntar(), join(dirname(data), '.idunn-carried')];
  await removeTree(work);
  await makeDirectory(work);
  await using _ = { [Symbol.asyncDispose]: () => removeTree(work) };
  const draft = join(work, 'volume');
  for (const suffix of from.isFile ? SIDE_FILES : ['']) {
    const [name, top] = [basename(from.path + suffix), join(work, `archive${suffix}`)];
    const copied = await engine.archive(container, from.path + suffix, signal, async (tar) => {
      for (const [file, { kind }] of await untar(tar, top, freeBytesAtSync(work) - SPARE_BYTES, signal, `/${name}`))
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
