// Creates and checks a placement's mounted paths first, so that Docker neither creates one nor follows a link.

import { chmod, chown, lstat, open, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { PROJECT_ARTIFACTS } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { mountModeOf } from '@idunn/kernel/text';
import { SNAPSHOT_IMAGES } from '@idunn/stores';
import { makeDirectory, namesIn, unlinkIfThere } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { PLAIN_PATH, type ProjectPlacement } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { isImplicit } from '../redis/volume.ts';
import { adoptUploads, noteOrigin, saveEdits, withEdits } from './file-edits.ts';
import { applyModes } from './owners.ts';
import { MODES, makeOpenDirectory, walk } from './pinned.ts';
import { below, type MountedPath, pathsOf, uploadFile, uploadsDirectory } from './storage.ts';
import { readLedger, updateLedger } from './stored.ts';
import { type FileSync, MOUNT_POINT, syncFiles } from './sync-files.ts';
import { trackedAt } from './tracked.ts';
import { providedAt } from './writable-uploads.ts';

type Mounting = Pick<RunnableProject, 'model' | 'placement'>;

export interface ImplicitVolume {
  readonly service: string;
  /** Relative to the data directory. */
  readonly path: string;
  /** Its path in the container. */
  readonly target: string;
}

/** Lists these services' mounts that lie in the data directory, with paths relative to that directory. */
export function mountsInData({ model, placement }: Mounting, services: readonly string[]): readonly MountedPath[] {
  const mounts = services.flatMap((name) => pathsOf(model, model.services[name] ?? {}));
  return mounts.flatMap((mount) => {
    const path = below(placement.data, mount.path);
    return path === null ? [] : [{ ...mount, path }];
  });
}

const refuseGone = ({ data, target }: ProjectPlacement, path: string): Outcome<never> =>
  refused(
    refusal('compose-volume-gone', `${join(data, path)} held data of ${target}, and is gone.`, {
      remedy: `Put it back, or run idunn restore ${target}. To start without that data, create the empty directory.`,
    }),
  );

/** Lists the implicit volumes of a project's services. */
export const implicitVolumes = ({ model, placement }: Mounting): readonly ImplicitVolume[] =>
  Object.entries(model.services).flatMap(([service, { volumes = [] }]) =>
    pathsOf(model, { volumes: volumes.filter(isImplicit) }).map(({ path, target }) => ({
      service,
      path: relative(placement.data, path),
      target,
    })),
  );

/** Refuses unless each path exists, and leads through no link. */
export async function checkMounts(placement: ProjectPlacement, paths: Iterable<string>): Promise<Outcome<'safe'>> {
  for (const path of new Set(paths)) {
    await using walked = await walk(placement.data, path);
    if (walked.found === null) return refuseGone(placement, path);
    if (walked.isWhole && !walked.found.status.isSymbolicLink()) continue;
    const what = walked.found.status.isSymbolicLink() ? 'a symbolic link that Git does not track' : 'no directory';
    const reason = `${join(placement.data, walked.at)} is ${what}, so Idunn does not mount ${path}.`;
    return refused(refusal('compose-mount-unsafe', reason));
  }
  return ok('safe');
}

/** Refuses if a mounted directory has held data and is gone (C4). Otherwise tells which of them exist. */
export async function checkVolumes(
  placement: ProjectPlacement,
  mounts: readonly MountedPath[],
): Promise<Outcome<ReadonlyMap<string, boolean>>> {
  const presence = await checkPresence(placement, (await readLedger(placement)).volumes);
  const lost = mounts.find(({ path }) => presence.get(path) === false && !isInOtherMount(path, mounts));
  return lost === undefined ? ok(presence) : refuseGone(placement, lost.path);
}

/** What a release provides in the mounted paths of its placement. */
export function fileSyncOf(
  context: ComposeContext,
  project: RunnableProject,
  mounts: readonly MountedPath[],
): Omit<FileSync, 'id'> {
  const { placement, release, writableUploads } = project;
  const paths = new Set(mounts.map(({ path }) => path));
  const roots = [...paths].flatMap((path) => below('files', path) ?? []);
  return { placement, tree: context.artifactPath(release, PROJECT_ARTIFACTS.tree), roots, writableUploads };
}

/**
 * Creates and updates the mounted paths, and returns one sentence for each file that a container had changed too. The
 * caller must first remove the containers that mount a changed file.
 */
export async function prepareMounts(
  context: ComposeContext,
  project: RunnableProject,
): Promise<Outcome<readonly string[]>> {
  const { placement, target, writableUploads } = project;
  const mounts = mountsInData(project, Object.keys(project.model.services));
  const sync = fileSyncOf(context, project, mounts);
  const { tree, roots } = sync;
  await makeDirectory(placement.data);
  // Delete the folder for plain Compose. A restore brings it along, and it would be outdated in the next snapshot.
  await removeTree(join(placement.data, PLAIN_PATH));
  // The release has its images by now, so those of a restore only take room.
  if (!placement.isCopy) await removeTree(join(placement.data, '..', SNAPSHOT_IMAGES));
  const presence = await checkVolumes(placement, mounts);
  if (!presence.ok) return presence;

  await removeOldMountPoints(project, tree, mounts);
  const conflicts = await syncFiles({ ...sync, id: context.ids.fresh('sync') });
  if (!placement.isCopy) for (const conflict of conflicts) context.warn(conflict, target);

  await applyModes(project, tree, roots);

  const holdingData: string[] = [];
  for (const { path, kind, isWritable } of mounts) {
    const inTree = below('files', path);
    const isProvided = inTree !== null && (await providedAt(tree, inTree, writableUploads)).size > 0;
    if (isWritable && (!isProvided || (await isDirectoryAt(placement, path)))) holdingData.push(path);
    if (isProvided || kind === 'file') continue;
    await using _ = await walk(placement.data, path, makeOpenDirectory);
  }
  for (const unused of await placeUploads(project, mounts)) await unlinkIfThere(unused);

  const stillPresent = [...presence.value].flatMap(([path, isPresent]) => (isPresent ? [path] : []));
  await updateLedger(placement, (ledger) => ({ ...ledger, volumes: [...new Set([...stillPresent, ...holdingData])] }));
  return ok(conflicts);
}

/** Whether a path lies in another writable mount. A container may delete it there, and Docker would create it again. */
const isInOtherMount = (path: string, mounts: readonly MountedPath[]): boolean =>
  mounts.some((other) => other.isWritable && Boolean(below(other.path, path)));

async function checkPresence(
  { data }: ProjectPlacement,
  paths: readonly string[],
): Promise<ReadonlyMap<string, boolean>> {
  const present = new Map<string, boolean>();
  for (const path of paths) {
    await using walked = await walk(data, path);
    present.set(path, walked.found !== null);
  }
  return present;
}

async function isDirectoryAt({ data }: ProjectPlacement, path: string): Promise<boolean> {
  await using walked = await walk(data, path);
  return walked.isWhole && walked.found?.status.isDirectory() === true;
}

const needsMountPoint = (inTree: string, mounts: readonly MountedPath[]): boolean =>
  mounts.some(({ path, kind }) => kind === 'bind' && below(path, join('files', inTree)));

/** Deletes the empty files on which uploads were mounted that are gone, and records those that this start needs. */
async function removeOldMountPoints(
  { placement, uploads }: RunnableProject,
  tree: string,
  mounts: readonly MountedPath[],
): Promise<void> {
  const { mountPoints: before = [] } = await readLedger(placement);
  for (const inTree of before.filter((path) => !uploads.has(path))) {
    if ((await trackedAt(tree, inTree)).get(inTree) === MOUNT_POINT) continue;
    await using parent = await walk(placement.data, dirname(join('files', inTree)));
    if (!parent.isWhole || !parent.found?.status.isDirectory()) continue;
    const file = `${parent.found.path}/${basename(inTree)}`;
    const status = await lstat(file).catch(() => null);
    if (status?.isFile() && status.size === 0) await unlinkIfThere(file);
  }
  const needed = [...uploads.keys()].filter((path) => before.includes(path) || needsMountPoint(path, mounts));
  if (before.length + needed.length > 0)
    await updateLedger(placement, (ledger) => ({ ...ledger, mountPoints: needed }));
}

/**
 * Writes the uploaded files. Any user of a container may read an upload, unless it has a mode of its own. On the
 * machine, its directory keeps everybody but root away. Returns the files of other versions that may be deleted.
 */
export async function placeUploads(
  project: RunnableProject,
  mounts: readonly MountedPath[],
): Promise<ReadonlySet<string>> {
  const { placement, uploads, modes = {} } = project;
  const directory = uploadsDirectory(placement);
  await makeDirectory(directory);
  await adoptUploads(placement, uploads);
  // A full disk must not keep the site down. A new file then gets the edits from memory.
  const isSaved = (await saveEdits(placement)) === null;
  const existing = new Set((await namesIn(directory)).map((name) => join(directory, name)));
  for (const [inTree, content] of uploads) {
    const file = uploadFile(placement, inTree, content);
    // Do not rewrite a file that exists, because a running container may have it mounted.
    if (!existing.delete(file)) {
      const placed = await withEdits(placement, inTree, content);
      await noteOrigin(placement, file, { inTree, given: content, placed });
      await placeReadable(file, placed);
    }
    if (modes[inTree] !== undefined) {
      const { uid, gid, mode } = mountModeOf(modes[inTree]);
      await chown(file, uid, gid);
      await chmod(file, mode);
    }
    if (!needsMountPoint(inTree, mounts)) continue;
    const inData = join('files', inTree);
    // Create the mount point here, because Docker cannot create it inside a read-only mount.
    await using parent = await walk(placement.data, dirname(inData), makeOpenDirectory);
    if (!parent.isWhole || !parent.found?.status.isDirectory()) continue;
    await using _ = await open(`${parent.found.path}/${basename(inData)}`, 'wx').catch(() => null);
  }
  return isSaved ? existing : new Set();
}

async function placeReadable(file: string, content: Buffer): Promise<void> {
  const draft = `${file}.next`;
  await writeFile(draft, content);
  await chmod(draft, MODES.file);
  await rename(draft, file);
}
