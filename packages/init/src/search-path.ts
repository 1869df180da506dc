import { dirname } from 'node:path';
import type { Facts } from './facts.ts';

/**
 * The `PATH` for scripts. The interpreter's directory comes first, so a step builds for the same Node or Python that
 * will run the program, even if the machine has others.
 */
export function searchPath({ programs }: Facts, names: readonly (string | null | undefined)[]): string {
  const found = names.flatMap((name) => programs[name ?? ''] ?? []);
  return [...new Set([...found.map((file) => dirname(file)), '/usr/local/bin', '/usr/bin', '/bin'])].join(':');
}
