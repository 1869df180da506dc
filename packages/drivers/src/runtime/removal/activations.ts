import type { WorkloadPort } from '@idunn/authority';
import { removeTree } from '@idunn/kernel/ownership';
import { isDirectory } from '@idunn/system/files';
import { activationFiles } from '../activations/activation-directory.ts';

/**
 * Removes the directories of a target's exited activations, including files that the program created there. Throws if
 * one still runs.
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
