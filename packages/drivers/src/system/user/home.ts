import { readFileSync } from 'node:fs';
import { ON_WINDOWS } from '@idunn/kernel';
import type { LaunchContract } from '@idunn/release';

/**
 * The default `HOME` of a program that is no image: its user's, where Node, Python and Java look anyway, so no data
 * moves. A user from a directory service has no line in the file, and is left to those languages.
 */
export function homeVariable({ program }: LaunchContract, uid = process.geteuid?.()): { readonly HOME?: string } {
  if (program.kind === 'image' || ON_WINDOWS) return {};
  const accounts = readFileSync('/etc/passwd', 'utf8').split('\n');
  const HOME = accounts.map((line) => line.split(':')).find(([, , id]) => id === String(uid))?.[5];
  return HOME ? { HOME } : {};
}
