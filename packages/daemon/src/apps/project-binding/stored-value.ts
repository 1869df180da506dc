import { type Binding, boundSecrets } from '@idunn/config';
import type { DaemonContext } from '../../core/context.ts';

/** A secret's value. `null` if it is not set, or if the binding takes it from a file, a command or a server. */
export async function storedValue(
  { secrets }: Pick<DaemonContext, 'secrets'>,
  binding: Binding,
  name: string,
): Promise<Buffer | null> {
  const grant = boundSecrets(binding).find((one) => one.name === name);
  if (grant === undefined || !('storedFor' in grant) || grant.storedAs !== undefined) return null;
  const read = await secrets.read(binding.target, name);
  return read.ok ? read.value : null;
}
