import { existsSync } from 'node:fs';
import { chmod, chown, lstat, rename } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { removeTree } from '@idunn/kernel/ownership';
import { copyTree } from '@idunn/kernel/programs';
import { DRAFT, isDirectory, makeDirectory, namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { volumePath } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { implicitVolumes } from '../run/mounts.ts';
import { MODES } from '../run/pinned.ts';
import { below, pathsOf } from '../run/storage.ts';
import { keptFiles } from './kept-sets.ts';

/**
 * Fills each new volume with what the service's last container wrote at the volume's path. A path at which the image
 * has files of its own is skipped, because Docker copies those only into an empty volume. The saved files stay.
 */
export async function seedVolumes(
  context: ComposeContext,
  { target, model, placement }: Pick<RunnableProject, 'target' | 'model' | 'placement'>,
  knownVolumes: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const savedFiles = placement.isCopy ? [] : await keptFiles(context, target);
  if (savedFiles.length === 0) return;
  for (const [name, service] of Object.entries(model.services)) {
    for (const { path, target: inside } of pathsOf(model, service)) {
      const [volume, place] = [volumePath(posix.basename(path)), posix.resolve('/', inside)];
      // Skip a known volume even if it is gone, because its loss must cause a refusal (C4).
      if (path !== join(placement.data, volume) || existsSync(path) || knownVolumes.includes(volume)) continue;
      const lastSaved = savedFiles.findLast((saved) => saved.service === name && saved.places.includes(place));
      if (!lastSaved?.whole.includes(place) || !isDirectory(join(lastSaved.files, place))) continue;
      await rename(await draftOf(join(lastSaved.files, place), path, signal), path);
      context.warn(`The new volume at ${place} of ${name} starts with the files in ${lastSaved.files}.`, target);
    }
  }
}

/**
 * Fills each empty implicit volume of the `starting` services with what their last container wrote there. The volume's
 * directory may be older than those files, because that container kept running without it.
 */
export async function seedImplicitVolumes(
  context: Pick<ComposeContext, 'directories' | 'warn'>,
  project: Pick<RunnableProject, 'target' | 'model' | 'placement'>,
  starting: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { target, placement } = project;
  for (const { service, path: inData, target: place } of placement.isCopy ? [] : implicitVolumes(project)) {
    const path = join(placement.data, inData);
    if (!starting.includes(service) || (await namesIn(path)).length > 0) continue;
    const lastSaved = (await keptFiles(context, target)).findLast(
      (saved) => saved.service === service && saved.places.some((one) => below(place, one) !== null),
    );
    if (lastSaved === undefined || !isDirectory(join(lastSaved.files, place))) continue;
    const draft = await draftOf(join(lastSaved.files, place), path, signal);
    // Only the files may have been saved, in a directory of root's. The server must be able to write beside them.
    const [first = '.'] = await namesIn(draft);
    const { uid, gid } = await lstat(join(draft, first));
    await chown(draft, uid, gid);
    await chmod(draft, MODES.directory);
    await rename(draft, path);
    context.warn(`The new volume at ${place} of ${service} starts with the files in ${lastSaved.files}.`, target);
  }
}

/** Copies saved files beside a volume's directory, so that one rename can put them in its place. */
async function draftOf(files: string, volume: string, signal: AbortSignal): Promise<string> {
  const draft = `${volume}${DRAFT}`;
  await makeDirectory(dirname(volume));
  await removeTree(draft);
  await copyTree(files, draft, signal);
  return draft;
}
