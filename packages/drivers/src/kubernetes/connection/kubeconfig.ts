import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { ClusterSettings } from '@idunn/config';
import { messageOf, type Outcome, refusal, refused, type Timers } from '@idunn/kernel';
import { accessCluster, type ClusterAccess } from '@idunn/ladder/kubernetes';

/** Reads the one kubeconfig that the settings name. No variable and no home directory supplies another. */
export async function readKubeconfig(
  { kubeconfig: file, context }: Pick<ClusterSettings, 'kubeconfig' | 'context'>,
  timers: Timers,
): Promise<Outcome<ClusterAccess>> {
  const bytes = await readFile(file).catch(messageOf);
  if (typeof bytes === 'string') {
    return refused(refusal('kubeconfig-unusable', `The kubeconfig cannot be read: ${bytes}.`));
  }
  return accessCluster({ kubeconfig: bytes.toString(), directory: dirname(file), ...(context && { context }), timers });
}
