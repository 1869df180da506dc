import { type Outcome, ok } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';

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
