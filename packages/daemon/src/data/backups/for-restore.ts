import { asAwaited } from '@idunn/kernel/helper';
import type { ApiParts } from '../../access/api/deps.ts';
import { readTargets } from '../../access/api/status.ts';

/** Runs work that precedes a restore, such as its test. It is background work only while the service is up. */
export async function forRestore<T>(parts: ApiParts, target: string, work: () => Promise<T>): Promise<T> {
  const [status] = await readTargets(parts, [target]);
  const isDown = status?.health === 'never-run' || status?.health === 'down' || status?.health === 'unhealthy';
  return isDown ? asAwaited(work) : work();
}
