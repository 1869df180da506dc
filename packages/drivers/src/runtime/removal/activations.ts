import type { WorkloadPort } from '@idunn/authority';
import { removeTree } from '@idunn/kernel/ownership';
import { isDirectory } from '../../system/files.ts';
import { activationFiles } from '../activations/activation-directory.ts';

/**
 * Removes what is left of a target's ended activations. A retirement leaves the files that a program made in its own
 * directory; these go too. Throws if one of the activations still lives.
 */
export async function removeActivations(
  workload: Pick<WorkloadPort, 'retire'>,
  runtime: string,
  target: string,
  activations: Iterable<string>,
): Promise<void> {
  for (const activation of activations) {
    const { own, directory } = activationFiles(runtime, activation);
    if (isDirectory(own)) await workload.retire(target, activation);
    for (const path of [directory, own]) await removeTree(path);
  }
}
