import { dirname } from 'node:path';
import type { Facts } from './facts.ts';

/**
 * Where scripts look for programs. The directory of what runs the program comes first, so that a step builds for the
 * very Node or Python that it is started with, whatever else the machine has.
 */
export function searchPath({ programs }: Facts, names: readonly (string | null | undefined)[]): string {
  const found = names.flatMap((name) => programs[name ?? ''] ?? []);
  return [...new Set([...found.map((file) => dirname(file)), '/usr/local/bin', '/usr/bin', '/bin'])].join(':');
}
