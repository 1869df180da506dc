import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { removeTree } from '@idunn/kernel/ownership';
import { DRAFT, isDirectory, makeDirectory } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { volumePath } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { pathsOf } from '../run/storage.ts';
import { copyTree, keptFiles } from './kept.ts';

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
      await makeDirectory(dirname(path));
      await removeTree(`${path}${DRAFT}`);
      await copyTree(join(lastSaved.files, place), `${path}${DRAFT}`, signal);
      await rename(`${path}${DRAFT}`, path);
      context.warn(`The new volume at ${place} of ${name} starts with the files in ${lastSaved.files}.`, target);
    }
  }
}
