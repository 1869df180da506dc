import { join } from 'node:path';
import { readToml } from './toml.ts';

/** The location of a target's source, according to its binding. */
export interface BoundSource {
  readonly origin: string;
  readonly ref: string;
}

/** Reads leniently: returns `null` if the binding does not give the source, and the daemon reports that. */
export async function boundSource(fleet: string, target: string): Promise<BoundSource | null> {
  const { source } = (await readToml(join(fleet, 'bindings', `${target}.toml`))).value;
  if (typeof source !== 'object' || source === null || !('origin' in source) || !('ref' in source)) return null;
  const { origin, ref } = source;
  return typeof origin === 'string' && typeof ref === 'string' ? { origin, ref } : null;
}
