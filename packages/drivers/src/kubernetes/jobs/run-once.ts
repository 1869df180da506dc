import { constants } from 'node:os';
import type { Exit } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';
import { MAIN } from '../names.ts';
import type { KubeContainerStatus, KubePod } from '../objects.ts';

/** Creates a Pod that nothing restarts or replaces, unless one of that name exists. The cache then has it. */
export async function runOnce(
  cluster: Cluster,
  name: string,
  { metadata, spec }: { readonly metadata: object; readonly spec: object },
): Promise<Outcome<'started'>> {
  const pod = { metadata: { ...metadata, name }, spec: { ...spec, restartPolicy: 'Never' } };
  const made = await cluster.api.create('pods', pod);
  if (!made.ok) return made;
  if (made.value === 'exists') await cluster.shows(() => cluster.cached('pods').get(name) !== undefined);
  else await cluster.caughtUp('pods', made.value);
  return ok('started');
}

/** An admission webhook may have added other containers. */
export const ownContainer = (pod: KubePod | undefined): KubeContainerStatus | undefined =>
  pod?.status?.containerStatuses?.find(({ name }) => name === MAIN);

/** A Pod on a lost node has not ended (K4). One that its kubelet rejected has ended without an exit. */
export const hasEnded = (pod: KubePod): boolean => pod.status?.phase === 'Failed' || podExit(pod) !== null;

/** A runtime reports a signal as 128 plus its number. */
export function podExit(pod: KubePod | undefined): Exit | null {
  const code = ownContainer(pod)?.state?.terminated?.exitCode;
  if (code === undefined) return null;
  const [signal] = Object.entries(constants.signals).find(([, number]) => number === code - 128) ?? [];
  return signal === undefined ? { code, signal: null } : { code: null, signal };
}
